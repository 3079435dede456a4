/**
 * Reports to each follower that is about to stop PostgreSQL whether clients of this PgBouncer are still reading from
 * it.
 */
import { BlockList, isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { PoolerResponse } from "../../../core/messages/poolers.js";
import { isFollowerLeaving } from "../../../core/view/route.js";
import { hostResolver } from "../../../platform/host_resolver.js";
import type { HostPort, NodeView } from "../decide/node_view.js";
import { type Console, formatClients, type Row } from "./console.js";

export interface FollowerDrainOptions {
  /** Whether PgBouncer routes any clients to followers. */
  readonly reads: boolean;
  /** Null: PgBouncer may still route new readers to the stopping follower. */
  readonly console: () => Promise<Console | null>;
  readonly sendResponse: (node: string, answer: PoolerResponse) => void;
}

interface DrainRequest extends HostPort {
  readonly askedMs: number;
}

const POLL_INTERVAL_MS = 50;

export class FollowerDrain {
  private requests: ReadonlyMap<string, DrainRequest> = new Map();

  constructor(private readonly options: FollowerDrainOptions) {}

  /** A follower discards the response when its connection fails, so it is sent again after a reconnect. */
  update(nodes: Readonly<Record<string, NodeView>>): void {
    const before = this.requests;
    const now = new Map<string, DrainRequest>();
    for (const [node, { host, route, connected }] of Object.entries(nodes)) {
      if (!connected || route === null || route.askedMs === null || !isFollowerLeaving(route)) continue;
      const known = before.get(node);
      now.set(node, known?.askedMs === route.askedMs ? known : { host, port: route.port, askedMs: route.askedMs });
    }
    this.requests = now;
    for (const [node, request] of now) if (before.get(node) !== request) void this.answer(node, request);
  }

  close(): void {
    this.requests = new Map();
  }

  private async answer(node: string, request: DrainRequest): Promise<void> {
    const { askedMs } = request;
    const isOnFollower = this.options.reads ? await serversAt(request) : null;
    let reported: string | null = null;
    while (this.requests.get(node) === request) {
      const running = isOnFollower === null ? "" : await this.readers(isOnFollower);
      if (running === "") return this.options.sendResponse(node, { askedMs, held: true, running });
      if (running !== null && running !== reported)
        this.options.sendResponse(node, { askedMs, held: false, running: `(${running})` });
      reported = running;
      await sleep(POLL_INTERVAL_MS);
    }
  }

  /**
   * Describes the clients in a transaction on that follower. Null if unknown, in which case the follower treats this
   * agent as unresponsive.
   */
  private async readers(isOnFollower: (server: Row) => boolean): Promise<string | null> {
    const console = await this.options.console();
    // Console failures are reported, and the console reopened, by the PgBouncer controller.
    const query = (text: string) => console?.query(text).catch(() => null);
    const [servers, clients] = [await query("SHOW SERVERS"), await query("SHOW CLIENTS")];
    if (servers == null || clients == null) return null;
    const linked = new Set(servers.filter(isOnFollower).map(({ ptr }) => ptr));
    return formatClients(clients.filter(({ link }) => linked.has(link)));
  }
}

/** PgBouncer reports IP addresses. If the host name cannot be resolved, every server on that port matches. */
async function serversAt({ host, port }: HostPort): Promise<(server: Row) => boolean> {
  const resolved = await hostResolver.resolve(host).catch(() => null);
  const addresses = new BlockList();
  for (const address of resolved ?? []) addresses.addAddress(address, familyOf(address));
  return ({ addr, port: at }) =>
    Number(at) === port && (resolved === null || addresses.check(String(addr), familyOf(String(addr))));
}

const familyOf = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");
