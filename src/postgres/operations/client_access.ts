import { access, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { LocalPostgresOptions } from "../local_options.js";
import {
  type ClientAccessOptions,
  type CloseClientAccessOptions,
  closeClientAccess,
  hbaContent,
  openClientAccess,
} from "../server/client_access.js";
import { clientAccessOptions } from "../server/client_access_options.js";
import type { Instance } from "../server/instance.js";
import type { SqlRunner } from "../session/runner.js";
import { socketFile } from "../session/socket_dir.js";
import { writeWalRecord } from "../session/wal_record.js";
import { GUARD_IS_CURRENT, NOTHING_HIDDEN } from "../sql/replication.js";
import { AcceptedHba } from "../validation/accepted_hba.js";
import type { ServerLifecycle } from "./lifecycle.js";

const DEADLINE_MS = 5_000;

/** Controls whether the running server accepts client connections, and under which hba lines. */
export class ClientAccessManager {
  private currentState: "open" | "closed" = "closed";
  /** Set by an attempt to close access, even a failed one, which a change of the rules must not undo. */
  private isClosing = false;
  private readonly hba: AcceptedHba;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
  ) {
    lifecycle.on("over", () => {
      this.currentState = "closed";
    });
    this.hba = new AcceptedHba({
      path: join(resolve(options.start.stateDir), "postgres", "accepted_hba.json"),
      reportProblems: (problems) => options.reportProblems("hba", problems),
      warn: options.warn,
    });
  }

  /** Becomes open before the first client can connect, and closed only once that has been verified. */
  get state(): "open" | "closed" {
    return this.currentState;
  }

  /** Open, and not about to close. */
  get isServing(): boolean {
    return this.currentState === "open" && !this.isClosing;
  }

  /** Sets the state of a server that the sidecar has reattached to. */
  reattach(currentState: "open" | "closed"): void {
    this.currentState = currentState;
  }

  /** Returns the lines of `postgres.hba` that PostgreSQL accepts, after applying the maps that they may refer to. */
  async userLines(instance: Instance): Promise<readonly string[]> {
    await this.lifecycle.applyUserMaps(instance);
    return this.hba.validate(instance, this.options.start.hba.userLines ?? []);
  }

  /** @param beforeOpen runs after the state has become open, but before any client can connect. */
  async open(instance: Instance, userLines: readonly string[], beforeOpen: () => Promise<void>): Promise<void> {
    const common = this.optionsFor(instance);
    this.currentState = "open";
    this.isClosing = false;
    await beforeOpen();
    await openClientAccess({ ...common, hba: { ...common.hba, userLines } });
  }

  async close(walsenders: CloseClientAccessOptions["walsenders"]): Promise<void> {
    const instance = this.lifecycle.requireInstance();
    const { session, backendPids } = instance;
    this.isClosing = true;
    await closeClientAccess({ ...this.optionsFor(instance), session, spare: backendPids, walsenders });
    this.currentState = "closed";
  }

  /** Closes client access on a leader during a switchover. Its followers keep streaming. */
  async drain(deadlineMs: number): Promise<void> {
    const instance = this.lifecycle.requireInstance();
    const { session, backendPids } = instance;
    this.isClosing = true;
    await drain({ ...this.optionsFor(instance), deadlineMs, session, spare: backendPids });
    this.currentState = "closed";
  }

  /** Applies changed hba lines to a server that accepts clients. */
  async refreshHba(): Promise<void> {
    const { instance } = this.lifecycle;
    if (instance === null || this.currentState === "closed" || this.isClosing) return;
    const common = this.optionsFor(instance);
    const hba = { ...common.hba, userLines: await this.userLines(instance) };
    if ((await readFile(common.hbaFile, "utf8")) !== hbaContent({ ...hba, clientAccess: "open" }))
      await openClientAccess({ ...common, hba });
  }

  private optionsFor(instance: Instance): ClientAccessOptions {
    const common = clientAccessOptions(instance, this.options.start);
    const hba = { ...common.hba, requiresTls: this.options.tls?.isRequired === true };
    return { ...common, hba, deadlineMs: this.lifecycle.hangs.stepLimitMs(DEADLINE_MS) };
  }
}

/** Without the commit guard, a session that is about to commit is spared for this long. */
const WRITERS_SPARED_MS = 100;

type WriterRow = { pid: number; awaits_quorum: boolean; flushes: boolean; is_guarded: boolean };

const WRITERS = `
  select pid, wait_event is not distinct from 'SyncRep' as awaits_quorum,
         coalesce(wait_event ilike 'wal%', false) as flushes, ${GUARD_IS_CURRENT} as is_guarded
    from pg_stat_get_activity(null)
   where (wait_event = 'SyncRep' or (state = 'active' and backend_xid is not null)) and ${NOTHING_HIDDEN}`;

/**
 * Closes client access on a leader during a switchover. Followers keep streaming.
 *
 * Under the commit guard, a terminated commit finishes and is acknowledged. Without it, termination would end the wait
 * for the quorum and make the commit visible, so such a session is terminated afterwards. A commit that starts waiting
 * between the check and the signal then becomes visible slightly early, but only to sessions that are also being
 * terminated, and its client cannot tell the outcome.
 *
 * If a temporary file cleaner has removed the socket, no probe can verify that access is closed. This function then
 * rejects with access still open, so that the election starts immediately instead of at the deadline.
 */
export async function drain(options: Omit<CloseClientAccessOptions, "committing" | "walsenders">): Promise<void> {
  const { host, port } = options.target;
  if (host.startsWith("/")) await access(socketFile(host, port));
  const spared = deadlineAfter(WRITERS_SPARED_MS);
  const committing = async () => {
    const rows = await options.session.query<WriterRow>(WRITERS);
    const begun = rows.filter((row) => row.awaits_quorum || row.flushes || !(row.is_guarded || spared.hasPassed()));
    const isSpared = (row: WriterRow) => !row.is_guarded && (row.awaits_quorum || !spared.hasPassed());
    return new Map(begun.map((row) => [row.pid, isSpared(row) ? "spare" : "terminate"] as const));
  };
  await closeClientAccess({ ...options, committing, walsenders: "keep" });
  await flushRemainingWal(options.session, Math.min(options.deadlineMs, AUTOVACUUM_EXIT_MS));
}

const AUTOVACUUM_EXIT_MS = 500;
const END_AUTOVACUUM = `
  select pg_terminate_backend(pid) from pg_stat_get_activity(null) where backend_type = 'autovacuum worker'`;

/**
 * WAL that reaches the disk after the target has caught up makes this node diverge, and costs it a rewind. It would
 * come from autovacuum, and from the terminated transactions, since an abort does not flush.
 */
async function flushRemainingWal(session: SqlRunner, waitMs: number): Promise<void> {
  await pollUntil(deadlineAfter(waitMs), 2, async () => (await session.query(END_AUTOVACUUM)).length === 0);
  await writeWalRecord(session, "pg_current_wal_insert_lsn() > pg_current_wal_flush_lsn()");
}
