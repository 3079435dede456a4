/**
 * Looks at the Postgres that runs when the sidecar starts, and tells the core what it is. It changes nothing, and
 * reports only what it has seen. A Postgres that does not show everything in time is ended and started safely.
 */

import type { History } from "../../core/log/history.js";
import { parseLsn } from "../../core/log/lsn.js";
import type { Term } from "../../core/log/position.js";
import type { FoundPostgres, FoundPrimary, FoundStandby } from "../../core/messages/postgres.js";
import type { RestartRecord } from "../../core/messages/postgres_facts.js";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import { explain } from "../../platform/errors.js";
import { deadlineAfter, withTimeout } from "../../platform/polling.js";
import { readHistory } from "../data_directory/history_file.js";
import { previousFuse } from "../fuse/fuse.js";
import { takeRestartRecord } from "../fuse/restart_record.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { controlOf } from "../replication/connections.js";
import { observeLeader, observeStandby } from "../replication/observe.js";
import type { Identity } from "../replication/revoke.js";
import { localTransaction, readRulesets } from "../rulesets/ruleset_table.js";
import { archiveCommandOf } from "../server/archiving.js";
import { Instance } from "../server/instance.js";
import { findOurPostmaster } from "../server/postmaster_record.js";
import { settingOf } from "../session/conninfo.js";
import { hostIn } from "../session/place.js";
import { oneRow } from "../session/runner.js";
import { FLUSH_LSN, type FlushLsnRow, IN_RECOVERY, type InRecoveryRow } from "../sql/replication.js";
import { RULESET_LOCK } from "../sql/ruleset_schema.js";
import { sendersOf, standbyFlushLsn } from "../watch/observer.js";

/** A Postgres that an earlier sidecar of this node started. This sidecar leaves it as it is until the core decides. */
export interface FoundInstance {
  readonly instance: Instance;
  readonly facts: FoundPostgres;
}

type FindOptions = Pick<LocalPostgresOptions, "self" | "start" | "idAt" | "warn">;

/** A Postgres that does not show what it is within this time is ended. */
const DEADLINE_MS = 5_000;
/** The previous sidecar's fuse may notice that sidecar's death so much later than this sidecar does. */
const FUSE_WRITES_MS = 300;

/** The Postgres that runs in this directory, if it is ours and shows what it is. Null: none runs, or it must end. */
export async function findRunning(options: FindOptions): Promise<FoundInstance | null> {
  const found = await findInTime(options);
  if (typeof found !== "string") return found;
  options.warn(`the Postgres that runs here is stopped and started safely: ${found}`, found);
  return null;
}

async function findInTime(options: FindOptions): Promise<FoundInstance | string | null> {
  const postmaster = await findOurPostmaster(options.start);
  if (postmaster === null || typeof postmaster === "string") return postmaster;
  const { start } = options;
  let late = false;
  const looked = Instance.attach({ start, superuser: start.hba.superuser, warn: options.warn }, postmaster).then(
    async (instance) => {
      const found = await lookAt(instance, options).catch((error: unknown) => explain(error));
      // After the deadline this Postgres is being ended: keep no session on it.
      if (late || typeof found === "string") await instance.leave();
      return found;
    },
  );
  return withTimeout(looked.catch(explain), DEADLINE_MS, () => {
    late = true;
    return `it did not answer within ${DEADLINE_MS} ms`;
  });
}

async function lookAt(instance: Instance, options: FindOptions): Promise<FoundInstance | string> {
  const { session, running } = instance;
  const door = await instance.entrance.probe();
  if (door.kind === "unknown") return `its door is neither open nor shut: ${door.reason}`;
  const identity = await controlOf(instance).identify();
  const { in_recovery } = await oneRow<InRecoveryRow>(session, IN_RECOVERY);
  if (!in_recovery && door.kind === "open" && !(await archivesAsWanted(instance, options)))
    return "it does not archive yet, or by another command";
  const left = await restartRecord(options, in_recovery);
  const seen = in_recovery ? await standby(instance, options) : await primary(instance, identity, left);
  if (typeof seen === "string") return seen;
  const { timeline, rulesets, ...rest } = seen;
  const history = await historyOf(options.start.dataDir, timeline);
  if (typeof history === "string") return history;
  const systemIdentifier = await instance.systemIdentifier();
  const common = { postmasterPid: running.pid, systemIdentifier, door: door.kind, history, rulesets };
  return { instance, facts: { ...common, ...rest } };
}

/** What the previous sidecar recorded of the leader's lease and rules. A standby needs no such record. */
async function restartRecord({ start }: FindOptions, isStandby: boolean): Promise<RestartRecord | null> {
  const burns = await previousFuse(start.stateDir);
  const deadline = deadlineAfter(FUSE_WRITES_MS);
  const left = await takeRestartRecord(start.stateDir, () => !isStandby && burns() && !deadline.hasPassed());
  return isStandby ? null : left;
}

/** The `archive_command` in force. Empty if `archive_mode` is off: Postgres itself would answer `(disabled)`. */
const ARCHIVE_COMMAND = `
SELECT CASE current_setting('archive_mode') WHEN 'off' THEN '' ELSE current_setting('archive_command') END AS archive_command`;

async function archivesAsWanted({ session }: Instance, { start }: FindOptions): Promise<boolean> {
  const { archive_command } = await oneRow<{ archive_command: string }>(session, ARCHIVE_COMMAND);
  return archive_command === (archiveCommandOf(start.userSettings) ?? "");
}

interface Seen {
  readonly timeline: Term;
  readonly flushLsn: FoundPostgres["flushLsn"];
  readonly rulesets: readonly RulesetRecord[];
  readonly as: FoundPrimary | FoundStandby;
}

async function primary(
  instance: Instance,
  { timeline, names }: Identity,
  left: RestartRecord | null,
): Promise<Seen | string> {
  const { session } = instance;
  let rulesets: readonly RulesetRecord[] | string = [];
  // The previous sidecar may have been writing a record. Writers hold this lock: once it is ours, the record is there
  // or will never be.
  await localTransaction(session, async () => {
    await session.query(RULESET_LOCK);
    rulesets = await recordsOf(instance);
  });
  if (typeof rulesets === "string") return rulesets;
  const flushLsn = parseLsn((await oneRow<FlushLsnRow>(session, FLUSH_LSN)).flush_lsn);
  const senders = sendersOf(await observeLeader(session));
  return { timeline, flushLsn, rulesets, as: { kind: "primary", syncStandbyNames: names, senders, left } };
}

/** The connection string that the walreceiver uses, without its password, and the one that is configured now. */
const RECEIVER_CONNINFO = `
  select current_setting('primary_conninfo') as setting,
         (select conninfo from pg_stat_wal_receiver) as receiver`;

async function standby(instance: Instance, { self, idAt }: FindOptions): Promise<Seen | string> {
  const { session } = instance;
  const { setting, receiver } = await oneRow<{ setting: string; receiver: string | null }>(session, RECEIVER_CONNINFO);
  const view = await observeStandby(session);
  const timeline = view.walreceiver?.receivedTimeline ?? null;
  if (receiver === null || view.walreceiver?.status !== "streaming" || timeline === null)
    return "it streams from no leader";
  const name = settingOf(receiver, "application_name");
  const [node, term] = name?.split("@") ?? [];
  if (node !== self || !/^\d+$/.test(term ?? "") || settingOf(setting, "application_name") !== name)
    return `it streams as ${name}, but its settings say ${settingOf(setting, "application_name")}`;
  const place = { host: hostIn(settingOf(receiver, "host") ?? ""), port: Number(settingOf(receiver, "port")) };
  const leader = idAt(place);
  if (leader === null) return `it streams from ${place.host}:${place.port}, which is no node of the configuration`;
  const rulesets = await recordsOf(instance);
  if (typeof rulesets === "string") return rulesets;
  const as = { kind: "standby", leader, term: BigInt(term ?? 0) } as const;
  return { timeline, flushLsn: standbyFlushLsn(view), rulesets, as };
}

async function recordsOf({ session }: Instance): Promise<readonly RulesetRecord[] | string> {
  const read = await readRulesets(session);
  if (read.kind === "damaged") return `its table of rulesets is damaged: ${read.reason}`;
  return read.kind === "rows" ? read.rows : [];
}

async function historyOf(dataDir: string, timeline: Term): Promise<History | string> {
  const read = await readHistory(dataDir, timeline);
  if (read.kind === "history") return read.history;
  return read.kind === "refused" ? read.reason : `it has no history of timeline ${timeline}`;
}
