/**
 * Reports to each follower that is about to stop PostgreSQL whether clients of this PgBouncer are still reading from
 * it.
 */
import { lookup } from "node:dns/promises";
import { BlockList, isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { PoolerAnswer } from "../core/messages/poolers.js";
import { isFollowerLeaving } from "../core/view/route.js";
import { type Console, namesOf, type Row } from "./console.js";
import type { Heard, Place } from "./heard.js";

export interface LeavingOptions {
  /** Whether PgBouncer routes any clients to followers. */
  readonly reads: boolean;
  /** Null: PgBouncer may still route new readers to the stopping follower. */
  readonly console: () => Promise<Console | null>;
  readonly say: (node: string, answer: PoolerAnswer) => void;
}

interface Question extends Place {
  readonly askedMs: number;
}

const LOOK_EVERY_MS = 50;

export class LeavingFollowers {
  private questions: ReadonlyMap<string, Question> = new Map();

  constructor(private readonly options: LeavingOptions) {}

  /** A follower discards the response when its connection fails, so it is sent again after a reconnect. */
  hear(nodes: Readonly<Record<string, Heard>>): void {
    const before = this.questions;
    const now = new Map<string, Question>();
    for (const [node, { host, route, connected }] of Object.entries(nodes)) {
      if (!connected || route === null || route.askedMs === null || !isFollowerLeaving(route)) continue;
      const known = before.get(node);
      now.set(node, known?.askedMs === route.askedMs ? known : { host, port: route.port, askedMs: route.askedMs });
    }
    this.questions = now;
    for (const [node, question] of now) if (before.get(node) !== question) void this.answer(node, question);
  }

  close(): void {
    this.questions = new Map();
  }

  private async answer(node: string, question: Question): Promise<void> {
    const { askedMs } = question;
    const isThere = this.options.reads ? await serversAt(question) : null;
    let said: string | null = null;
    while (this.questions.get(node) === question) {
      const running = isThere === null ? "" : await this.readers(isThere);
      if (running === "") return this.options.say(node, { askedMs, held: true, running });
      if (running !== null && running !== said)
        this.options.say(node, { askedMs, held: false, running: `(${running})` });
      said = running;
      await sleep(LOOK_EVERY_MS);
    }
  }

  /**
   * Describes the clients in a transaction on that follower. Null if unknown, in which case the follower treats this
   * agent as unresponsive.
   */
  private async readers(isThere: (server: Row) => boolean): Promise<string | null> {
    const console = await this.options.console();
    // Console failures are reported, and the console reopened, by the PgBouncer controller.
    const ask = (text: string) => console?.ask(text).catch(() => null);
    const [servers, clients] = [await ask("SHOW SERVERS"), await ask("SHOW CLIENTS")];
    if (servers == null || clients == null) return null;
    const linked = new Set(servers.filter(isThere).map(({ ptr }) => ptr));
    return namesOf(clients.filter(({ link }) => linked.has(link)));
  }
}

/** PgBouncer reports IP addresses. If the host name cannot be resolved, every server on that port matches. */
async function serversAt({ host, port }: Place): Promise<(server: Row) => boolean> {
  const found = await lookup(host, { all: true }).catch(() => null);
  const addresses = new BlockList();
  for (const { address } of found ?? []) addresses.addAddress(address, familyOf(address));
  return ({ addr, port: at }) =>
    Number(at) === port && (found === null || addresses.check(String(addr), familyOf(String(addr))));
}

const familyOf = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");
