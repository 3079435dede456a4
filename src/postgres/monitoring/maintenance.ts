import type { Problem } from "../../core/messages/postgres_facts.js";
import type { SlotOwner } from "../../core/ruleset/slot_owner.js";
import type { History } from "../../core/wal/history.js";
import { SKIPPED } from "../../platform/duties.js";
import { discardKeptUnlogged } from "../data_directory/kept_unlogged.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { advanceRelayedSlots } from "../replication/relay_slots.js";
import { maintainSlots, restrictToFollowers } from "../replication/slots.js";
import type { LeadershipRecorder } from "../rulesets/leadership_recorder.js";
import { readNewest } from "../rulesets/ruleset_table.js";
import type { Instance } from "../server/instance.js";
import { untilAborted } from "../session/runner.js";
import type { CheckpointPacer } from "./checkpoint_pacer.js";
import { Consumers } from "./consumers.js";
import { DiskMonitor } from "./disk_monitor.js";
import { HostMonitor } from "./host_monitor.js";
import type { LimitsMonitor } from "./limits_monitor.js";
import type { LogicalSlotsOptions } from "./logical_slots.js";
import { MigrationMonitor } from "./migration_monitor.js";
import type { Maintenance, ServerRole } from "./observer.js";
import type { Serializer } from "./server_access.js";
import { StatisticsRefresher } from "./statistics_refresher.js";
import { UnloggedTableMonitor } from "./unlogged_table_monitor.js";

const SERVE_DEADLINE_MS = 1_000;

interface MaintenanceOptions extends LocalPostgresOptions {
  readonly lifetime: {
    readonly instance: Instance | null;
    readonly maybePrimary: boolean;
    readonly closing: AbortController;
  };
  readonly leading: {
    readonly followers: readonly SlotOwner[];
    readonly leads: History | null;
    readonly recordsWritten: number;
  };
  /** Whether client access is open and not about to close. */
  readonly isServing: () => boolean;
  readonly serialized: Serializer;
  readonly limits: LimitsMonitor;
  readonly pacer: CheckpointPacer;
  readonly leaderships: LeadershipRecorder;
  readonly setSlotProblems: (problems: readonly Problem[] | null) => void;
  readonly recordSoleSlots: LogicalSlotsOptions["recordSoleSlots"];
  /** Starts measuring the data size, on which a later rejoin bases its method. */
  readonly measureDataSize: () => void;
}

/**
 * Periodic maintenance of a running server, for which no observation waits: maintains the slots, checks the ruleset
 * table and records the leadership history.
 */
export function createMaintenance(options: MaintenanceOptions): Maintenance {
  const { lifetime, leading, leaderships, measureDataSize, duties, report } = options;
  const disks = new DiskMonitor(options);
  const host = new HostMonitor(options);
  const unlogged = new UnloggedTableMonitor(report);
  const analyzer = new StatisticsRefresher({
    ...options,
    isServing: (instance) => lifetime.instance === instance && options.isServing(),
  });
  const consumers = new Consumers({ ...options, leaderHistory: () => leading.leads });
  const migration = new MigrationMonitor({ ...options, shutdownSignal: lifetime.closing.signal });
  const checkRulesetTable = createRulesetTableCheck(options);
  const duty = {
    disks: duties.add("disks"),
    host: duties.add("host"),
    slots: duties.add("member_slots"),
    table: duties.add("ruleset_table"),
    unlogged: duties.add("unlogged_tables"),
  };
  const runsAs = ({ instance, role, signal }: ServerRole) =>
    !signal.aborted && lifetime.instance === instance && lifetime.maybePrimary === (role === "leader");
  const slots: Maintenance["slots"] = async (current) => {
    if (runsAs(current)) await duty.slots.run(() => maintainMemberSlots(options, current), current.signal);
  };
  const checkHost: Maintenance["host"] = async ({ instance, role }) => {
    measureDataSize();
    await duty.disks.run(async () => {
      // A server that accepts clients has WAL of a later term, so the rows from before its start are obsolete.
      if (lifetime.instance === instance && options.isServing()) await discardKeptUnlogged(instance.start.dataDir);
      return disks.check();
    });
    await duty.host.run(() => host.check(instance, role));
  };
  const checks: Maintenance["checks"] = async (current) => {
    const { instance, role } = current;
    const isCurrent = () => runsAs(current);
    options.pacer.check(instance);
    // The ruleset table is in that database.
    await instance.returnToMainDatabase().catch((error: unknown) => duty.table.failed(error));
    if (!isCurrent()) return;
    consumers.check(current);
    migration.check(instance, role);
    if (role === "follower") await options.limits.checkStandby(instance);
    else await options.limits.checkPrimary(instance, leading.followers.length, options.isServing());
    if (role === "follower" || !isCurrent()) return;
    await duty.table.run(() => checkRulesetTable(instance));
    if (!isCurrent()) return;
    if (options.analyzeAfterPromotion === true && leading.leads !== null)
      analyzer.check(instance, leading.leads.timeline);
    await leaderships.record(instance);
    if (!isCurrent()) return;
    await duty.unlogged.run(() => unlogged.check(instance));
    if (isCurrent() && options.isServing()) await leaderships.refreshCopy();
  };
  return { slots, checks, host: checkHost };
}

async function maintainMemberSlots(
  { leading, slots, relayedSlots }: MaintenanceOptions,
  { instance, role, signal }: ServerRole,
): Promise<void> {
  const { followers } = leading;
  const session = untilAborted(instance.background, signal);
  await maintainSlots(session, role, followers, slots(), () => leading.followers === followers);
  if (role === "follower") return;
  try {
    await advanceRelayedSlots(session, relayedSlots?.() ?? []);
  } finally {
    // The followers changed in the meantime, so drop slots created from the old list.
    if (leading.followers !== followers) await restrictToFollowers(session, leading.followers, SERVE_DEADLINE_MS);
  }
}

function createRulesetTableCheck({ lifetime, leading, report, warn }: MaintenanceOptions) {
  /** The last warning, to avoid repeating it. */
  let lastProblem = "";
  return async (instance: Instance) => {
    const { recordsWritten } = leading;
    const read = await readNewest(instance.background);
    if (lifetime.instance !== instance || leading.recordsWritten !== recordsWritten) return SKIPPED;
    const problem = "reason" in read ? read.reason : read.kind === "locked" ? "the table was locked by a session" : "";
    if (problem !== lastProblem && problem !== "")
      warn(`could not read the membership and durability policy from quorate.ruleset_history: ${problem}`, problem);
    lastProblem = problem;
    if (read.kind === "locked") throw new Error(problem);
    // A damaged table counts as empty, so the leader rewrites its records.
    return report({ kind: "records_observed", records: read.kind === "rows" ? read.rows : [] });
  };
}
