/**
 * Inspects a server that is already running when the sidecar starts, and describes it to the core. It changes nothing
 * and reports only what it has observed. A server that cannot be fully inspected in time is fenced and restarted with a
 * safe start. A primary that the watchdog may have suspended is described from its restart record, and inspected later.
 */

import { setTimeout as delay } from "node:timers/promises";
import type { RunningPostgres, RunningPrimary, RunningStandby } from "../../core/messages/postgres.js";
import type { RestartRecord } from "../../core/messages/postgres_facts.js";
import { effectiveRulesetsOf } from "../../core/ruleset/effective_rulesets.js";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { History } from "../../core/wal/history.js";
import { parseLsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { deadlineAfter } from "../../platform/polling.js";
import { isStopped, type ProcessId } from "../../platform/process/proc_table.js";
import { type Shortage, STARVED_MAX_MS, withTimeoutUnlessStarved } from "../../platform/scheduling/starvation.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory } from "../data_directory/history_file.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { sendersOf, standbyFlushLsn } from "../monitoring/observer.js";
import { identifySystem } from "../replication/connection.js";
import { localReplicationTarget } from "../replication/local_control.js";
import { observeLeader, observeStandby } from "../replication/observe.js";
import type { Identity } from "../replication/revoke.js";
import { slotName } from "../replication/slots.js";
import { readRulesets, untilNoOtherWriter } from "../rulesets/ruleset_table.js";
import { archiveCommandOf } from "../server/archiving.js";
import { Instance } from "../server/instance.js";
import { findReattachablePostmaster } from "../server/postmaster_record.js";
import { conninfoValue } from "../session/conninfo.js";
import { SIDECAR_ROLE } from "../session/local_connector.js";
import { loginStarvation } from "../session/login_starvation.js";
import { oneRow } from "../session/runner.js";
import { firstHost } from "../session/server_address.js";
import { PROBE_ROLE } from "../session/startup_probe.js";
import { FLUSH_LSN, type FlushLsnRow, IN_RECOVERY, type InRecoveryRow } from "../sql/replication.js";
import { watchPreviousWatchdog } from "../watchdog_files/pid_file.js";
import { readRestartRecord } from "../watchdog_files/restart_record.js";

/** A server started by an earlier sidecar of this node. It is left untouched until the core has decided on it. */
export interface RunningInstance {
  readonly instance: Instance;
  readonly facts: RunningPostgres;
}

/** A primary that responds only once this sidecar has a lease. Its facts are those that the previous sidecar recorded. */
export interface RecordedInstance {
  readonly instance: null;
  readonly postmaster: ProcessId;
  readonly facts: RunningPostgres & { readonly as: RunningPrimary };
}

export type FoundServer = RunningInstance | RecordedInstance;

const RESUME_POLL_MS = 10;

type FindOptions = Pick<LocalPostgresOptions, "self" | "incarnation" | "start" | "idAt" | "warn">;

/** A server that cannot be inspected within this time is fenced, unless it waits for CPU time or memory. */
const DEADLINE_MS = 5_000;
const TIMED_OUT = `the server did not respond within ${DEADLINE_MS} ms`;
/** A recorded primary may be serving clients, so it gets about as long as a login that hangs while commits succeed. */
const PRIMARY_ATTEMPTS = 3;
/** How much later than this sidecar the previous watchdog may detect the previous sidecar's death. */
const RESTART_RECORD_TIMEOUT_MS = 300;

/**
 * Returns the server running in the data directory if it is this node's and could be inspected. Returns null if none is
 * running or it must be fenced.
 */
export async function findRunning(options: FindOptions): Promise<FoundServer | null> {
  const postmaster = await findReattachablePostmaster(options.start);
  if (postmaster === null) return null;
  const result = typeof postmaster === "string" ? postmaster : await describe(postmaster, options).catch(errorMessage);
  if (typeof result !== "string") return result;
  options.warn(`could not reattach to the running PostgreSQL server, so it will be restarted: ${result}`, result);
  return null;
}

async function describe(postmaster: ProcessId, options: FindOptions): Promise<FoundServer | string> {
  const { dataDir } = options.start;
  const control = await readControlData(dataDir);
  const restartRecord = await restartRecordFor(options, control.state !== "in production");
  if (restartRecord?.primary === undefined)
    return isStopped(postmaster)
      ? "the server is suspended, and the previous sidecar left no record of its state"
      : inspectWithTimeout(postmaster, restartRecord, options);
  const history = await historyOf(dataDir, restartRecord.term);
  if (typeof history === "string") return history;
  const { rulesets, syncStandbyNames, quorumLsn: flushLsn } = restartRecord.primary;
  const systemIdentifier = String(control.systemIdentifier);
  const as = { kind: "primary", syncStandbyNames, senders: [], restartRecord } as const;
  const facts = { postmasterPid: postmaster.pid, systemIdentifier, history, rulesets, flushLsn, as };
  return { instance: null, postmaster, facts: { ...facts, clientAccess: "open" } };
}

/**
 * Inspects a recorded primary once it runs. The wait ends with the suspension, which the core limits.
 * @returns the reason if the server has exited or differs from its record.
 */
export async function inspectOnceResumed(
  { postmaster, facts }: RecordedInstance,
  options: FindOptions & Pick<LocalPostgresOptions, "report">,
  closing: AbortSignal,
): Promise<RunningInstance | string> {
  for (let timeouts = 0; !closing.aborted; await delay(RESUME_POLL_MS)) {
    if (isStopped(postmaster)) continue;
    const result = await inspectWithTimeout(postmaster, null, options, (shortage) =>
      options.report({ kind: "starved", work: "poll", shortage }),
    );
    if (typeof result === "string" && isStopped(postmaster)) continue;
    if (result === TIMED_OUT && ++timeouts < PRIMARY_ATTEMPTS) {
      options.warn(`could not inspect the running primary, and will try again: ${result}`, result);
      continue;
    }
    if (typeof result === "string" || (matchesRecord(result.facts, facts) && !closing.aborted)) return result;
    await result.instance.detach();
    return "the server's timeline, rulesets or settings have changed since the previous sidecar exited";
  }
  return "the sidecar is shutting down";
}

function matchesRecord(actual: RunningPostgres, recorded: RecordedInstance["facts"]): boolean {
  const [is, was] = [actual, recorded].map(({ rulesets }) => effectiveRulesetsOf(rulesets)?.newestNumber);
  return (
    actual.as.kind === "primary" &&
    actual.as.syncStandbyNames === recorded.as.syncStandbyNames &&
    actual.clientAccess === recorded.clientAccess &&
    actual.history.timeline === recorded.history.timeline &&
    is?.term === was?.term &&
    is?.subterm === was?.subterm
  );
}

function inspectWithTimeout(
  postmaster: ProcessId,
  restartRecord: RestartRecord | null,
  options: FindOptions,
  onShortage: (shortage: Shortage) => void = () => undefined,
): Promise<RunningInstance | string> {
  const { start } = options;
  let timedOut = false;
  const inspection = Instance.attach({ start, superuser: start.hba.superuser, warn: options.warn }, postmaster).then(
    async (instance) => {
      const result = await inspectInstance(instance, restartRecord, options).catch((error: unknown) =>
        errorMessage(error),
      );
      // After the deadline the server is being fenced, so close the sessions.
      if (timedOut || typeof result === "string") await instance.detach();
      return result;
    },
  );
  const probe = loginStarvation(postmaster.pid, [SIDECAR_ROLE, start.hba.superuser, PROBE_ROLE]);
  const starvation = () => {
    const shortage = probe();
    if (shortage !== null) onShortage(shortage);
    return shortage;
  };
  return withTimeoutUnlessStarved(inspection.catch(errorMessage), DEADLINE_MS, starvation, () => {
    timedOut = true;
    return TIMED_OUT;
  });
}

async function inspectInstance(
  instance: Instance,
  restartRecord: RestartRecord | null,
  options: FindOptions,
): Promise<RunningInstance | string> {
  const { session, running } = instance;
  // The caller limits the whole inspection.
  const access = await instance.connector.probe(STARVED_MAX_MS);
  if (access.kind === "unknown")
    return `could not determine whether the server accepts client connections: ${access.reason}`;
  const identity = await instance.connector.tryLogins(({ role }) =>
    identifySystem({ ...localReplicationTarget(instance, role), connectTimeoutMs: STARVED_MAX_MS }),
  );
  const { in_recovery } = await oneRow<InRecoveryRow>(session, IN_RECOVERY);
  if (!in_recovery && access.kind === "open" && !(await hasConfiguredArchiveCommand(instance, options)))
    return "the server is not archiving yet, or uses a different archive_command";
  const observed = in_recovery
    ? await inspectStandby(instance, options)
    : await inspectPrimary(instance, identity, restartRecord);
  if (typeof observed === "string") return observed;
  const { timeline, rulesets, ...rest } = observed;
  const history = await historyOf(options.start.dataDir, timeline);
  if (typeof history === "string") return history;
  const systemIdentifier = await instance.systemIdentifier();
  const common = { postmasterPid: running.pid, systemIdentifier, clientAccess: access.kind, history, rulesets };
  return { instance, facts: { ...common, ...rest } };
}

/** Returns the lease and ruleset that the previous sidecar recorded as leader. A standby needs no such record. */
async function restartRecordFor({ start }: FindOptions, isStandby: boolean): Promise<RestartRecord | null> {
  const isWatchdogRunning = await watchPreviousWatchdog(start.stateDir);
  const deadline = deadlineAfter(RESTART_RECORD_TIMEOUT_MS);
  const restartRecord = await readRestartRecord(
    start.stateDir,
    () => !isStandby && isWatchdogRunning() && !deadline.hasPassed(),
  );
  return isStandby ? null : restartRecord;
}

/** The effective `archive_command`. Empty if `archive_mode` is off, where PostgreSQL itself would show `(disabled)`. */
const ARCHIVE_COMMAND = `
SELECT CASE current_setting('archive_mode') WHEN 'off' THEN '' ELSE current_setting('archive_command') END AS archive_command`;

async function hasConfiguredArchiveCommand({ session }: Instance, { start }: FindOptions): Promise<boolean> {
  const { archive_command } = await oneRow<{ archive_command: string }>(session, ARCHIVE_COMMAND);
  const command = archiveCommandOf(start.userSettings) ?? "";
  const running = archiveCommandOf({ archive_command }) ?? "";
  // A cluster-wide command is applied by a reload, which the previous sidecar may not have reached.
  return start.fromFile === undefined ? running === command : (running === "") === (command === "");
}

interface RoleState {
  readonly timeline: Term;
  readonly flushLsn: RunningPostgres["flushLsn"];
  readonly rulesets: readonly RulesetRecord[];
  readonly as: RunningPrimary | RunningStandby;
}

async function inspectPrimary(
  instance: Instance,
  { timeline, names }: Identity,
  restartRecord: RestartRecord | null,
): Promise<RoleState | string> {
  const { session } = instance;
  await untilNoOtherWriter(session);
  const rulesets = await recordsOf(instance);
  if (typeof rulesets === "string") return rulesets;
  const flushLsn = parseLsn((await oneRow<FlushLsnRow>(session, FLUSH_LSN)).flush_lsn);
  const senders = sendersOf(await observeLeader(session));
  return {
    timeline,
    flushLsn,
    rulesets,
    as: { kind: "primary", syncStandbyNames: names, senders, restartRecord },
  };
}

/** The walreceiver's connection string, without the password, and the currently configured one. */
const RECEIVER_CONNINFO = `
  select current_setting('primary_conninfo') as setting,
         (select conninfo from pg_stat_wal_receiver) as receiver`;

async function inspectStandby(
  instance: Instance,
  { self, incarnation, idAt }: FindOptions,
): Promise<RoleState | string> {
  const { session } = instance;
  const { setting, receiver } = await oneRow<{ setting: string; receiver: string | null }>(session, RECEIVER_CONNINFO);
  const view = await observeStandby(session);
  const timeline = view.walreceiver?.receivedTimeline ?? null;
  if (receiver === null || view.walreceiver?.status !== "streaming" || timeline === null)
    return "the standby is not streaming from a leader";
  const name = conninfoValue(receiver, "application_name");
  const [, node, term, relayed] = /^([^@]+)@(\d+)(\/relayed)?$/.exec(name ?? "") ?? [];
  if (node !== self || conninfoValue(setting, "application_name") !== name)
    return `the standby is streaming as ${name}, but primary_conninfo specifies ${conninfoValue(setting, "application_name")}`;
  const address = {
    host: firstHost(conninfoValue(receiver, "host") ?? ""),
    port: Number(conninfoValue(receiver, "port")),
  };
  const leader = idAt(address);
  if (leader === null)
    return `the standby is streaming from ${address.host}:${address.port}, which is not a configured node`;
  const rulesets = await recordsOf(instance);
  if (typeof rulesets === "string") return rulesets;
  const as = { kind: "standby", leader, term: BigInt(term ?? 0), isRelayed: relayed !== undefined } as const;
  const isRelocated = !as.isRelayed && view.walreceiver.slot !== slotName({ id: self, incarnation });
  return {
    timeline,
    flushLsn: standbyFlushLsn(view),
    rulesets,
    as: isRelocated ? { ...as, hasRelocatedSlot: true } : as,
  };
}

async function recordsOf({ session }: Instance): Promise<readonly RulesetRecord[] | string> {
  const read = await readRulesets(session);
  if (read.kind === "damaged") return `the ruleset table is damaged: ${read.reason}`;
  return read.kind === "rows" ? read.rows : [];
}

async function historyOf(dataDir: string, timeline: Term): Promise<History | string> {
  const read = await readHistory(dataDir, timeline);
  if (read.kind === "history") return read.history;
  return read.kind === "refused" ? read.reason : `the history file of timeline ${timeline} is missing`;
}
