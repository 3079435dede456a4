/**
 * Gives a publisher and its subscriber snapshots that contain exactly the same transactions, without a lock on the
 * publisher.
 *
 * A new logical slot exports a snapshot of all commits before an LSN, and its first transaction is the first commit
 * after that LSN. The apply worker is held at an earlier marker meanwhile. It is then released one transaction at a
 * time, by a lock on a table that this first transaction writes. The last snapshot taken before the replication origin
 * passes the LSN is the matching one.
 *
 * Only session locks hold the worker, so replication resumes as soon as this process dies or stops responding.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, escapeLiteral } from "pg";
import { connectionErrorMessage, hasCode } from "../../../../platform/errors.js";
import { destroyClient } from "../../../../postgres/session/destroy_client.js";
import type { VerifyRequest } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { PUBLICATION, writeMarker } from "../replication/publication.js";
import { slotOf } from "../replication/subscription.js";
import { WorkerWatch, workerFailed } from "../replication/worker_failure.js";
import { connectPrimary, firstValue, type Protocol, rowsOf } from "../session.js";
import type { MigratedDatabase } from "../state.js";
import { VERIFY_LOCK_HOLDER } from "../waits.js";

/** The code for a verification that could not run, because a wait or a resource limit prevented the snapshots. */
export const UNAVAILABLE = "verify_unavailable";

const MARKERS = "quorate_move.mark";
const ATTEMPTS = 5;
/** While the slot waits for a long transaction, the worker advances to a new marker at this interval. */
const ADVANCE_MS = 500;
const REPORT_AFTER_MS = 2_000;
const REPORT_EVERY_MS = 5_000;
const HEARTBEAT_MS = 1_000;
const POLL_MAX_MS = 50;
const LOCK_NOT_AVAILABLE = "55P03";
const DEADLOCK = "40P01";
const TOO_MANY_SLOTS = "53400";

/** These timeouts release the worker if this host freezes or loses its network. */
const HOLDER_TIMEOUTS = "set idle_in_transaction_session_timeout = '10s'; set lock_timeout = '5s'";
/** "quor" and "veri" as numbers. Two verifications would wait for each other's locks. */
const TRY_VERIFY_LOCK = `select pg_try_advisory_lock(${0x71756f72}, ${0x76657269})::text`;

const WORKER = `
  select pid::text, pg_blocking_pids(pid)::text as blockers from pg_stat_subscription
   where subname = $1 and relid is null and pid is not null`;
const APPLIED = "select pg_replication_origin_progress('pg_' || oid, false) from pg_subscription where subname = $1";
const PASSED = `select ((${APPLIED}) > $2::pg_lsn)::text`;
const REQUESTED = "select 1 from pg_locks where pid = $1 and locktype = 'relation' and mode = 'ShareLock'";

/** The first message of type R (82) has the OID of the table that the first change is for. */
const firstTable = (slot: string) => `
  select ('x' || encode(substr(data, 2, 4), 'hex'))::bit(32)::bigint::oid
    from pg_logical_slot_peek_binary_changes('${slot}', null, 1, 'proto_version', '1', 'publication_names', '${PUBLICATION}')
   where get_byte(data, 0) = 82 limit 1`;
const NAME_OF = `
  select '"' || replace(nspname, '"', '""') || '"."' || replace(relname, '"', '""') || '"'
    from pg_class c join pg_namespace n on n.oid = relnamespace where c.oid = $1`;

/** A session on the subscriber that holds the apply worker by a table lock. */
interface Holder {
  readonly client: Client;
  readonly pid: string;
}

/** `from` is on the publisher, `to` on the subscriber. */
interface Sessions {
  readonly from: Client;
  readonly to: Client;
}

type Connect = (end: keyof Sessions, protocol?: Protocol) => Promise<Client>;

/** Leaves both `readers` in repeatable read transactions that see the same replicated transactions. */
export async function beginMatchingSnapshots(
  request: VerifyRequest,
  database: MigratedDatabase,
  readers: Sessions,
): Promise<void> {
  const untilMs = performance.now() + (request.waitMs ?? Number.POSITIVE_INFINITY);
  let cause = "";
  for (let i = 0; i < ATTEMPTS; i++) {
    const clients: Client[] = [];
    const connect: Connect = async (end, protocol = "sql") => {
      const client = await connectPrimary(request[end], database.name, "migration", protocol);
      clients.push(client);
      return client;
    };
    try {
      const control = { from: await connect("from"), to: await connect("to") };
      const attempt = new Attempt(request, database, untilMs, control, connect);
      if (await attempt.run(readers).finally(() => attempt.terminateWalsender())) return;
      cause = "the apply worker had already passed the snapshot";
    } catch (error) {
      if (!hasCode(error, LOCK_NOT_AVAILABLE) && !hasCode(error, DEADLOCK)) throw error;
      cause = `another session locks a replicated table on ${request.to.name}: ${connectionErrorMessage(error)}`;
    } finally {
      for (const client of clients) destroyClient(client);
    }
    await readers.from.query("rollback");
  }
  throw new MigrationRefused(
    `could not take matching snapshots of database ${database.name}: ${cause}`,
    "repeat the command",
    UNAVAILABLE,
  );
}

const importSnapshot = (client: Client, id: string | null | undefined) =>
  client.query(`begin isolation level repeatable read; set transaction snapshot ${escapeLiteral(id ?? "")}`);

/** LOCK takes no snapshot, and a rollback to the savepoint releases the lock while the snapshot stays. */
const lock = ({ client }: Holder, table: string) =>
  client.query(`rollback; begin isolation level repeatable read; savepoint held; lock only ${table} in share mode`);
const snapshotAndUnlock = ({ client }: Holder) => client.query("select; rollback to held; release held");

/** For polling a promise. The caller still awaits it. */
function settled(work: Promise<unknown>): () => Promise<boolean> {
  let done = false;
  const finish = () => {
    done = true;
  };
  work.then(finish, finish);
  return async () => done;
}

class Attempt {
  private readonly subscription: string;
  private readonly slot = `quorate_verify_${randomBytes(8).toString("hex")}`;
  /** Idle in a transaction, and kept from their timeout by a heartbeat. */
  private idle: readonly Holder[] = [];
  private walsenderPid: string | null = null;
  private heartbeatMs = performance.now();

  constructor(
    private readonly request: VerifyRequest,
    private readonly database: MigratedDatabase,
    private readonly untilMs: number,
    private readonly control: Sessions,
    private readonly connect: Connect,
  ) {
    this.subscription = slotOf(database);
  }

  /** @returns false if the worker was released beyond the snapshot of the publisher. */
  async run(readers: Sessions): Promise<boolean> {
    const { from, to } = this.control;
    await to.query("set idle_session_timeout = '10s'");
    await this.until(
      async () => (await firstValue(to, TRY_VERIFY_LOCK)) === "true",
      async () => "another quorate migrate verify",
    );
    await this.requireSameHistory();
    let [held, next] = [await this.holder(), await this.holder()];
    const { walsender, lsn, snapshot } = await this.createSlot(held);
    if (await this.hasPassed(lsn)) return false;
    await importSnapshot(readers.from, snapshot);

    // Guarantees a transaction after the LSN, even if no application writes.
    await writeMarker(from);
    const decoding = firstValue(walsender, firstTable(this.slot));
    await this.until(settled(decoding), async () => `logical decoding on ${this.request.from.name}`);
    const table = await firstValue(from, NAME_OF, [await decoding]);
    if (table === null) return false;

    for (;;) {
      // The next lock is granted or queued before the current one is released, so no write to the table passes unseen.
      const locking = lock(next, table);
      const locked = settled(locking);
      await this.until(
        async () => (await locked()) || (await firstValue(to, REQUESTED, [next.pid])) !== null,
        async () => `a lock on ${table}`,
      );
      await snapshotAndUnlock(held);
      await this.until(locked, async () => `a lock on ${table}`);
      await locking;
      this.idle = [held, next];
      await this.untilWorker(async () => (await this.isBlockedBy(next)) || (await this.hasPassed(lsn)));
      if (await this.hasPassed(lsn)) break;
      [held, next] = [next, held];
      this.idle = [held];
    }
    await importSnapshot(readers.to, await firstValue(held.client, "select pg_export_snapshot()"));
    return true;
  }

  /** A walsender that waits for a transaction does not notice a closed connection, and would keep its slot. */
  async terminateWalsender(): Promise<void> {
    if (this.walsenderPid !== null)
      await this.control.from.query("select pg_terminate_backend($1)", [this.walsenderPid]);
  }

  /** After a failover that lost commits, the publisher skips new ones up to the subscriber's LSN, and markers too. */
  private async requireSameHistory(): Promise<void> {
    const applied = await firstValue(this.control.to, APPLIED, [this.subscription]);
    if ((await firstValue(this.control.from, "select $1::pg_lsn > pg_current_wal_insert_lsn()", [applied])) !== "t")
      return;
    throw new MigrationRefused(
      `${this.request.to.name} has applied changes to database ${this.database.name} that ${this.request.from.name} has lost`,
      "quorate migrate status shows the remedy",
      "subscriber_ahead",
    );
  }

  /** Returns with the worker blocked by `holder`, at a marker that almost always precedes the LSN. */
  private async createSlot(holder: Holder) {
    await this.holdAtNewMarker(holder);
    const walsender = await this.connect("from", "walsender").catch((error: unknown) => {
      if (!(error instanceof MigrationRefused)) throw error;
      throw new MigrationRefused(
        error.reason,
        "check max_wal_senders and the role's REPLICATION attribute",
        UNAVAILABLE,
      );
    });
    // Decoded rows are not converted: those of a SQL_ASCII database may not be valid UTF-8.
    await walsender.query("set client_encoding = 'SQL_ASCII'; set idle_in_transaction_session_timeout = '1min'");
    this.walsenderPid = await firstValue(walsender, "select pg_backend_pid()");
    await walsender.query("set idle_session_timeout = '10min'");
    const creating = rowsOf(
      walsender,
      `CREATE_REPLICATION_SLOT ${this.slot} TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT`,
    );
    const created = settled(creating);
    let advancedMs = performance.now();
    await this.until(
      async () => {
        if (await created()) return true;
        if (performance.now() - advancedMs < ADVANCE_MS) return false;
        await this.holdAtNewMarker(holder);
        advancedMs = performance.now();
        return false;
      },
      async () => {
        const pids = await firstValue(this.control.from, "select array_to_string(pg_blocking_pids($1), ', ')", [
          this.walsenderPid,
        ]);
        return `open write transactions on ${this.request.from.name}${pids ? ` (pid ${pids})` : ""}`;
      },
    );
    const [row] = await creating.catch((error: unknown) => {
      if (!hasCode(error, TOO_MANY_SLOTS)) throw error;
      throw new MigrationRefused(
        `could not create a temporary replication slot on ${this.request.from.name}: ${connectionErrorMessage(error)}`,
        "drop an unused slot or increase max_replication_slots",
        UNAVAILABLE,
      );
    });
    this.walsenderPid = null;
    return { walsender, lsn: row?.consistent_point ?? "", snapshot: row?.snapshot_name };
  }

  private async holdAtNewMarker(holder: Holder): Promise<void> {
    await lock(holder, MARKERS);
    this.idle = [holder];
    await writeMarker(this.control.from);
    await this.untilWorker(() => this.isBlockedBy(holder));
  }

  private async hasPassed(lsn: string): Promise<boolean> {
    return (await firstValue(this.control.to, PASSED, [this.subscription, lsn])) === "true";
  }

  private async isBlockedBy({ pid }: Holder): Promise<boolean> {
    const workers = await rowsOf(this.control.to, WORKER, [this.subscription]);
    return workers.some(({ blockers }) => blockers?.match(/\d+/g)?.includes(pid) === true);
  }

  private untilWorker(condition: () => Promise<boolean>): Promise<void> {
    const { database, request } = this;
    const watch = new WorkerWatch(this.control.to, database, false);
    const met = async () => {
      if (await condition()) return true;
      const failure = await watch.persistentFailure();
      if (failure !== null) throw workerFailed(database, failure);
      return false;
    };
    return this.until(met, async () => `the apply worker on ${request.to.name} to catch up`);
  }

  /** @param what names the cause of a long wait. */
  private async until(condition: () => Promise<boolean>, what: () => Promise<string>): Promise<void> {
    const startedMs = performance.now();
    let reportMs = startedMs + REPORT_AFTER_MS;
    while (!(await condition())) {
      const nowMs = performance.now();
      if (nowMs > this.untilMs)
        throw new MigrationRefused(`timed out waiting for ${await what()}`, "run quorate migrate verify", UNAVAILABLE);
      if (nowMs > reportMs) {
        reportMs = nowMs + REPORT_EVERY_MS;
        this.request.report(`${this.database.name}: waiting for ${await what()}`);
      }
      if (nowMs - this.heartbeatMs > HEARTBEAT_MS) {
        this.heartbeatMs = nowMs;
        // SHOW takes no snapshot.
        for (const { client } of [...this.idle, { client: this.control.to }]) await client.query("show lock_timeout");
      }
      await sleep(Math.min(POLL_MAX_MS, (nowMs - startedMs) / 4));
    }
  }

  private async holder(): Promise<Holder> {
    const client = await this.connect("to");
    await client.query(
      `${HOLDER_TIMEOUTS}; set client_min_messages = error; set application_name = ${VERIFY_LOCK_HOLDER}`,
    );
    return { client, pid: (await firstValue(client, "select pg_backend_pid()")) ?? "" };
  }
}
