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

/** Controls whether the running server accepts client connections, and under which hba lines. */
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

  /** Becomes open before the first client can connect, and closed only once that has been verified. */
  get now(): "open" | "shut" {
    return this.door;
  }

  /** Sets the state of a server that the sidecar has reattached to. */
  adopt(door: "open" | "shut"): void {
    this.door = door;
  }

  /** Returns the lines of `postgres.hba` that PostgreSQL accepts. */
  userLines(instance: Instance): Promise<readonly string[]> {
    return this.hba.settle(instance, this.options.start.hba.userLines ?? []);
  }

  /** @param first runs after the state has become open, but before any client can connect. */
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

  /** Closes client access on a leader during a switchover. Its followers keep streaming. */
  async drain(deadlineMs: number): Promise<void> {
    const instance = this.lifetime.present();
    const { session, observer } = instance;
    await drain({ ...this.optionsFor(instance), deadlineMs, session, spare: [observer.backendPid] });
    this.door = "shut";
  }

  /**
   * After reattaching to a server that accepts clients, applies any changes that the operator has made to
   * `postgres.hba`.
   */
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

/** Sessions whose commit is in the leader's WAL and is waiting for a quorum. */
const SYNC_WAITERS = "select pid from pg_stat_activity where wait_event_type = 'IPC' and wait_event = 'SyncRep'";

/**
 * Closes client access on a leader during a switchover. Followers keep streaming. A session with a waiting commit is
 * terminated only after the commit has a quorum, since termination would end the wait and make the commit visible. A
 * commit that starts waiting between the check and the signal becomes visible slightly early, but only to sessions that
 * are also being terminated.
 *
 * If a temporary file cleaner has removed the socket, no probe can verify that access is closed. This function then
 * rejects with access still open, so that the election starts immediately instead of at the deadline.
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
