import { access, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { LocalPostgresOptions } from "../local_options.js";
import { doorOf } from "../server/door_of.js";
import { type DoorOptions, hbaContent, openDoor, type ShutOptions, shutDoor } from "../server/doors.js";
import type { Instance } from "../server/instance.js";
import { socketFile } from "../session/socket_dir.js";
import { AcceptedHba } from "../trial/accepted_hba.js";
import type { Lifetime } from "./lifetime.js";

const DEADLINE_MS = 5_000;

/** Whether clients may enter the running Postgres, and by which lines. */
export class Door {
  private door: "open" | "shut" = "shut";
  private readonly hba: AcceptedHba;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifetime: Lifetime,
  ) {
    lifetime.on("over", () => {
      this.door = "shut";
    });
    this.hba = new AcceptedHba({
      path: join(resolve(options.start.stateDir), "postgres", "accepted_hba.json"),
      tell: (troubles) => options.troubles("hba", troubles),
      warn: options.warn,
    });
  }

  /** It counts as open before the first client can enter, and as shut only when that is proven. */
  get now(): "open" | "shut" {
    return this.door;
  }

  /** For a Postgres that was found. */
  adopt(door: "open" | "shut"): void {
    this.door = door;
  }

  /** The operator's lines that Postgres takes. */
  userLines(instance: Instance): Promise<readonly string[]> {
    return this.hba.settle(instance, this.options.start.hba.userLines ?? []);
  }

  /** @param first runs when the door counts as open, and before a client can enter. */
  async open(instance: Instance, userLines: readonly string[], first: () => Promise<void>): Promise<void> {
    const common = this.optionsFor(instance);
    this.door = "open";
    await first();
    await openDoor({ ...common, hba: { ...common.hba, userLines } });
  }

  async shut(walsenders: ShutOptions["walsenders"]): Promise<void> {
    const instance = this.lifetime.present();
    const { session, observer } = instance;
    await shutDoor({ ...this.optionsFor(instance), session, spare: [observer.backendPid], walsenders });
    this.door = "shut";
  }

  /** Shuts the door of a leader that hands over. Its followers stream on. */
  async drain(deadlineMs: number): Promise<void> {
    const instance = this.lifetime.present();
    const { session, observer } = instance;
    await drain({ ...this.optionsFor(instance), deadlineMs, session, spare: [observer.backendPid] });
    this.door = "shut";
  }

  /** For a Postgres that was found with an open door: the operator may have changed the lines meanwhile. */
  async renew(): Promise<void> {
    const { instance } = this.lifetime;
    if (instance === null || this.door === "shut") return;
    const common = this.optionsFor(instance);
    const hba = { ...common.hba, userLines: await this.userLines(instance) };
    if ((await readFile(common.hbaFile, "utf8")) !== hbaContent({ ...hba, door: "open" }))
      await openDoor({ ...common, hba });
  }

  private optionsFor(instance: Instance): DoorOptions {
    return { ...doorOf(instance, this.options.start), deadlineMs: DEADLINE_MS };
  }
}

/** Sessions whose commit is in the leader's log and waits for its quorum. */
const SYNC_WAITERS = "select pid from pg_stat_activity where wait_event_type = 'IPC' and wait_event = 'SyncRep'";

/**
 * Shuts the door of a leader that hands over. Followers stream on. A session whose commit waits for its quorum is ended
 * only when the commit has it: ended before, the session would stop waiting and show its row. If a commit begins to
 * wait between the look and the signal, its row shows a moment early, and only to sessions that are being ended too.
 *
 * If a cleaner has removed the socket, no probe can prove the door shut. Then this rejects with the door still open, and
 * the election begins at once instead of at the deadline.
 */
export async function drain(options: Omit<ShutOptions, "waitingForQuorum" | "walsenders">): Promise<void> {
  const { host, port } = options.target;
  if (host.startsWith("/")) await access(socketFile(host, port));
  const waitingForQuorum = async () => {
    const rows = await options.session.query<{ pid: number }>(SYNC_WAITERS);
    return new Set(rows.map(({ pid }) => pid));
  };
  await shutDoor({ ...options, waitingForQuorum, walsenders: "keep" });
}
