import { backoffMs, isFault } from "../../../src/core/automation/faults.js";
import { holdMs } from "../../../src/core/lease_bounds.js";
import { FLUSH_GRACE_MS, PROBE_EVERY_MS } from "../../../src/core/messages/probes.js";
import { suffices } from "../../../src/core/quorum/sufficiency.js";
import { isAwayFromHome } from "../../../src/core/ruleset/home.js";
import { memberOf } from "../../../src/core/ruleset/ruleset.js";
import { timingsFrom } from "../../../src/core/timings.js";
import { CRASHES, type LeaderFault } from "../schedule/config.js";
import type { Machine } from "../world/machine.js";
import type { World } from "../world/world.js";
import { describeMachine, isSettled, leaderOf } from "./convergence.js";
import { canVote, incarnationOf, mustElectLeader } from "./sufficient_sets.js";

/** Interval between client writes. */
const WRITE_EVERY_US = 100_000;
/** Longer than any run. */
export const FOREVER_US = 3_600_000_000;
/** Delays caused by earlier faults end within this many failure detection timeouts plus `AFTERMATH_US`. */
const AFTERMATH_DETECTS = 8;
const AFTERMATH_US = 10_000_000;
/** Worst-case duration of the PostgreSQL operations in one failover, on machines that are not slowed down. */
const OPERATIONS_US = 400_000;

/** At this replay rate, a standby lags by half a minute after `LAGGING_WRITES` writes. */
const LAGGING_US_PER_BYTE = 100_000;
const LAGGING_WRITES = 10;

/** The longest time from a fault of the leader to the first acknowledged write on its successor, in microseconds. */
export function failoverBoundUs(world: World, fault: LeaderFault, others: readonly Machine[]): number {
  const { latencyUs, persistUs, flushUs, replayUs, namesLateUs } = world.config;
  const t = timingsFrom(world.detectMs, world.config);
  const leaseMs = holdMs(t.leaseMs);
  // If a leader that steps down cannot prove that it is fenced, its successor waits for the lease to expire.
  const stepDownMs = t.heartbeatMs + leaseMs;
  const probesMs = PROBE_EVERY_MS + FLUSH_GRACE_MS + t.stallMs + stepDownMs;
  const suspendedMs = Math.max(t.detectMs, t.leaseMs + t.suspendLimitMs);
  // The primary keeps its lease until the followers are recruited.
  const unsupervisedMs = Math.max(...others.map((m) => m.timings().unsupervisedMs)) + leaseMs;
  const withoutSidecarMs = world.config.failsafe ? Math.max(suspendedMs, unsupervisedMs) : suspendedMs;
  const detectionMs: Record<LeaderFault, number> = {
    postmaster_killed: leaseMs,
    host_crashes: t.detectMs,
    partitioned: t.detectMs,
    sidecar_hangs: withoutSidecarMs,
    sidecar_dead: withoutSidecarMs,
    replication_cut: t.observeIdleMs + t.detectMs + stepDownMs,
    postgres_frozen: probesMs,
    storage_hangs: probesMs,
    refuses_connections: probesMs,
  };
  const electMs = (others.length + 1) * t.rankDelayMs + t.recruitDelayMs + t.graceMs;
  const workUs = OPERATIONS_US + 20 * latencyUs[1] + 4 * (persistUs[1] + flushUs[1] + replayUs[1]) + 2 * namesLateUs;
  return (detectionMs[fault] + electMs) * 1000 + workUs + 2 * WRITE_EVERY_US;
}

/**
 * I12: after one permanent leader fault, writes resume within the bound if the other nodes are healthy and sufficient.
 */
export function assertTimelyFailover(world: World, core: readonly Machine[], fault: LeaderFault): void {
  waitForSteadyState(world, core);
  // Only the replacement of a crashed or partitioned leader is exempt from the backoff.
  if (!CRASHES.some((crash) => crash === fault)) waitForBackoffs(world, core);
  const leader = leaderOf(core);
  const others = core.filter((m) => m !== leader);
  if (leader === undefined || !isSettled(core) || !mustElectLeader(world, others)) return;
  const voters = others.filter(canVote);
  const lagging = injectReplayLag(world, leader, voters);
  // Only the new primary's own replay may take longer with more WAL.
  const candidates = others.filter((m) => m !== lagging);
  const backlogUs = () => Math.max(0, ...candidates.map((m) => m.postgres.replayUsUpTo(leader.postgres.flushed)));
  let replayUs = backlogUs();
  const recoveryUs = shortestRecovery(possibleSuccessors(leader, voters).filter((m) => m !== lagging));
  const atHome = homeCandidates(leader, voters);
  // The election waits for the replay of a node in the home region, until its next retry after `detect`.
  const homeUs = lagging !== undefined && atHome.includes(lagging) ? (4 / 3) * world.detectMs * 1000 : 0;
  const boundUs = homeUs + failoverBoundUs(world, fault, others);
  world.log(`--- a single fault of ${leader.id}: ${fault}`);
  injectFault(world, leader, fault);
  const faultUs = world.nowUs;
  const writes: number[] = [];
  const resumed = () => writes.some((write) => world.clients.ledger[write] === "acknowledged");
  while (!resumed() && world.nowUs - faultUs <= boundUs + Math.max(replayUs, recoveryUs())) {
    // A primary without its sidecar keeps writing WAL.
    if (leader.postgres.primary !== null && !leader.postgres.isStopped) replayUs = Math.max(replayUs, backlogUs());
    // Clients keep writing to the old leader too. A killed postmaster restarts, and its node may be reelected.
    world.clients.write((m) => m === leader && fault !== "postmaster_killed");
    writes.push(world.clients.write((m) => others.includes(m) || (m === leader && fault === "postmaster_killed")));
    world.run(world.nowUs + WRITE_EVERY_US, resumed);
  }
  const mustStayHome = replayUs < world.detectMs * 500 && atHome.some((m) => m !== lagging);
  if (resumed() && mustStayHome) assertLeaderAtHome(world, [leader, ...others]);
  if (resumed() && lagging !== undefined) world.mark("failover_in_time with replay lag");
  if (resumed()) return world.mark(`failover_in_time ${fault}`);
  const ms = Math.round((world.nowUs - faultUs) / 1000);
  world.violate(
    "I12",
    `no write was acknowledged for ${ms} ms after ${fault} on ${leader.id}: ` +
      `${core.map((m) => describeMachine(m)).join("; ")}`,
  );
}

/**
 * Crash recovery is replay too. It adds nothing if any successor has completed it. A successor whose listener is stopped
 * because of failed logins has its recovery still ahead, and the duration is known only once it has restarted.
 */
function shortestRecovery(successors: readonly Machine[]): () => number {
  const recoveries = successors.map(({ loop, postgres }) => ({
    postgres,
    mustRestart: loop?.state.volatile.postgres.listener === "login_fails",
    us: postgres.hotStandby.remainingRecoveryUs,
  }));
  return () => {
    for (const each of recoveries)
      if (each.mustRestart) each.us = Math.max(each.us, each.postgres.hotStandby.remainingRecoveryUs);
    return recoveries.length === 0 ? 0 : Math.min(...recoveries.map(({ us }) => us));
  };
}

function possibleSuccessors(leader: Machine, others: readonly Machine[]): readonly Machine[] {
  const rulesets = leader.loop?.state.volatile.leading?.effectiveRulesets ?? [];
  const voters = new Set(others.map(({ id }) => id));
  return others.filter(({ id }) => rulesets.every((r) => memberOf(r, id)?.eligible) && suffices(rulesets, voters, id));
}

/** The machines of the home region that could succeed the leader. */
function homeCandidates(leader: Machine, others: readonly Machine[]): readonly Machine[] {
  const ruleset = leader.loop?.state.volatile.leading?.ruleset;
  if (ruleset?.home === undefined) return [];
  const members = others.filter((m) => memberOf(ruleset, m.id)?.incarnation === incarnationOf(m));
  const voters = new Set(members.map(({ id }) => id));
  return members.filter(
    ({ id }) => !isAwayFromHome(ruleset, id) && memberOf(ruleset, id)?.eligible && suffices([ruleset], voters, id),
  );
}

function assertLeaderAtHome(world: World, machines: readonly Machine[]): void {
  const leaders = machines.flatMap(({ id, loop }) => {
    const leading = loop?.state.volatile.leading;
    return leading == null ? [] : [{ id, leading }];
  });
  const [newest] = leaders.sort((a, b) => Number(b.leading.term - a.leading.term));
  if (newest === undefined || !isAwayFromHome(newest.leading.ruleset, newest.id)) return world.mark("stayed_home");
  world.violate("I12", `${newest.id} was elected outside the home region, which had a healthy candidate`);
}

/** Gives one standby a replay lag far beyond the bound, provided that another can be elected. Returns that standby. */
function injectReplayLag(world: World, leader: Machine, others: readonly Machine[]): Machine | undefined {
  const [lagging, ...rest] = others.filter((m) => m.postgres.replaysSlowly);
  if (lagging === undefined || !possibleSuccessors(leader, others).some((m) => rest.includes(m))) return undefined;
  world.log(`--- ${lagging.id} falls behind in replay`);
  lagging.postgres.ownReplayUsPerByte = LAGGING_US_PER_BYTE;
  for (let write = 0; write < LAGGING_WRITES; write++) {
    world.clients.write((m) => m === leader);
    world.run(world.nowUs + WRITE_EVERY_US);
  }
  return lagging;
}

/** Waits until earlier faults have no remaining effect and the leader has not stepped down recently. */
export function waitForSteadyState(world: World, core: readonly Machine[]): void {
  const { detectMs, chaosUs } = world.config;
  const overUs = world.chaosFromUs + chaosUs + AFTERMATH_US + AFTERMATH_DETECTS * detectMs * 1000;
  // A restarted follower reports the longest lease that it may have granted, which a new leader must wait for.
  const leasesUs = core.map((m) => m.startedUs + m.realUs(holdMs(m.durable().leaseMs ?? 0)));
  world.run(Math.max(world.nowUs, overUs, ...leasesUs));
  const leader = leaderOf(core);
  const { progress, leading } = leader?.loop?.state.volatile ?? {};
  if (leader === undefined || progress === undefined || leading?.establishedMs == null) return;
  const settledMs = 2 * leading.establishedMs - leading.startedMs;
  const leftMs = Math.max(progress.yieldUntilMs, settledMs) - leader.nowMs();
  world.run(world.nowUs + leader.realUs(Math.max(0, leftMs)) + world.rng("leader fault").below(detectMs * 1000));
}

function waitForBackoffs(world: World, core: readonly Machine[]): void {
  const leader = leaderOf(core);
  if (leader?.loop == null) return;
  const { config, volatile } = leader.loop.state;
  const { records, times } = volatile.automaticActions;
  const dueMs = records.map(({ fault, node, count }) =>
    isFault(fault) && node === null ? (times[fault]?.actedMs ?? 0) + backoffMs(config.timings, fault, count) : 0,
  );
  world.run(world.nowUs + leader.realUs(Math.max(0, Math.max(0, ...dueMs) - leader.nowMs())));
}

function injectFault(world: World, leader: Machine, fault: LeaderFault): void {
  const own = 1 << leader.index;
  const rest = 2 ** world.machines.length - 1 - own;
  switch (fault) {
    case "postmaster_killed":
      return leader.postgres.killPostmaster();
    case "host_crashes":
      return leader.crashMachine(FOREVER_US);
    case "sidecar_hangs":
      return leader.pauseSidecar(FOREVER_US);
    case "sidecar_dead":
      return leader.crashSidecar(FOREVER_US);
    case "partitioned":
    case "replication_cut":
      world.network.cut(fault === "partitioned" ? "all" : "wal", own, rest, 1);
      return world.network.cut(fault === "partitioned" ? "all" : "wal", rest, own, 1);
    case "postgres_frozen":
      return leader.postgres.pause(FOREVER_US);
    case "storage_hangs":
      return leader.hangStorage(FOREVER_US);
    case "refuses_connections":
      return leader.postgres.refuseConnections(FOREVER_US);
  }
}
