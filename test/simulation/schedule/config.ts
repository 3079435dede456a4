import { subsetsOfSize } from "../../../src/core/quorum/equivalence_classes.js";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import { perLeader } from "../../unit/core/policy_oracle.js";
import { Rng } from "../world/prng.js";
import { type RegionLoss, withRegions } from "./regions.js";
import { withArbitraryRulesets } from "./rulesets.js";

/** Increment this when a seed generates a different run. Saved runs record the version in which they failed. */
export const CONFIG_VERSION = 14;

/** Probabilities are per million, times are in microseconds of virtual time, and ranges are inclusive. */
export interface SimConfig {
  readonly version: number;
  readonly seed: number;
  /** Number of machines. The first `founders` bootstrap the cluster, and the others are in no ruleset until added. */
  readonly nodes: number;
  readonly founders: number;
  /** Whether leaders serve observers and readmit wiped nodes as members. */
  readonly admitObservers: boolean;
  /**
   * Nodes listed as observers in every configuration file. Other non-members stream only after an operator requests
   * them.
   */
  readonly observers: readonly string[];
  /** Number of ruleset changes. */
  readonly changes: number;
  readonly zones: readonly string[];
  /** The region of each machine. Empty if the nodes have no such label. */
  readonly regions: readonly string[];
  /** East is the initial home region. */
  readonly hasHome: boolean;
  /** Only the home region is eligible. */
  readonly manualFailover: boolean;
  readonly policy: Policy;
  readonly detectMs: number;
  /** Whether the cluster is bootstrapped before the faults start. */
  readonly founded: boolean;
  /** Whether the cluster starts by adopting an existing PostgreSQL. */
  readonly adopted: boolean;
  /** Duration of the fault phase. */
  readonly chaosUs: number;
  readonly latencyUs: readonly [number, number];
  readonly spikes: number;
  readonly spikeUs: number;
  readonly loss: number;
  readonly duplicates: number;
  /** Maximum delay of a duplicated message. */
  readonly duplicateWithinUs: number;
  readonly persistUs: readonly [number, number];
  readonly persistSlow: number;
  readonly persistFails: number;
  readonly flushUs: readonly [number, number];
  readonly replayUs: readonly [number, number];
  readonly replayStalls: number;
  /** Replay time per WAL byte on the slowest machines. With 0, replay time is independent of the amount of WAL. */
  readonly replayUsPerByte: number;
  /** Probability that a server accepts no SQL after a start (hot_standby.ts). */
  readonly startsWithoutSql: number;
  /** `rejoin.truncate` */
  readonly truncatesWal: boolean;
  /** A backup repository has a base backup, and all WAL that the witnesses have removed. */
  readonly hasBackups: boolean;
  readonly operationFails: number;
  readonly operationSlow: number;
  readonly promoteSwallowed: number;
  /** Probability that a diverged follower is admitted and counted (design/postgres.md#trap-1). */
  readonly falseAcks: number;
  /** Probability that a standby serves other standbys. */
  readonly cascades: number;
  /**
   * Never generated. Followers stream without slots, so one name can count twice
   * (design/postgres.md#trap-17).
   */
  readonly slotless: boolean;
  /** Maximum delay until a walsender loads a new synchronous_standby_names (design/postgres.md#trap-15). */
  readonly namesLateUs: number;
  /** Maximum clock drift, in parts per million. */
  readonly clockDriftPpm: number;
  /** Number of actions of each kind in the schedule. */
  readonly faults: Readonly<Record<FaultKind, number>>;
  readonly writes: number;
  readonly reads: number;
  /** Whether the nodes use leases. I8 is checked only if they do. */
  readonly leases: boolean;
  /** Whether leaders monitor quorum progress. */
  readonly progress: boolean;
  /** Whether the sidecars have a failsafe process, except those in the bit mask `olderSidecars`. */
  readonly failsafe: boolean;
  readonly olderSidecars: number;
  /** How long followers tolerate an unsupervised primary, in failure detection timeouts. 0 is the five minutes of production. */
  readonly unsupervisedDetects: number;
  /**
   * With `beyond`, clocks violate the bounds that leases assume (design/leases.md#leases), and I8 is not
   * checked.
   */
  readonly clocks: "within" | "beyond";
  /** The `detect` of sidecars that start `loweredAfterUs` into the fault phase or later. 0 keeps the original value. */
  readonly loweredDetectMs: number;
  readonly loweredAfterUs: number;
  /** Bit mask of the initial members that are witnesses. */
  readonly witnesses: number;
  /** Bit masks of the initial members with `lead: false`, and of those with a higher priority. */
  readonly neverLead: number;
  readonly preferred: number;
  /** Whether operators request arbitrary policies, labels and priorities. */
  readonly anyRules: boolean;
  /** The data size that each adapter reports, or 0 for none. A diverged node with a large database is rewound. */
  readonly dataBytes: number;
  /** Correlated actions that independent draws would rarely produce (scenes.ts). */
  readonly scenes: readonly SceneKind[];
  /** Maximum permanent slowdown factor in the last phase, or 0 for none. */
  readonly slowAtTheEnd: number;
  /** At most one permanent leader fault, injected after convergence to time the failover (I12). */
  readonly leaderFaults: readonly LeaderFault[];
  /** At most one loss of acknowledged WAL on a follower, after convergence. It replaces the leader fault. */
  readonly walLosses: readonly WalLoss[];
  /** At most one fault that automatic actions cannot repair, after convergence (I19). It replaces the leader fault. */
  readonly recurringFaults: readonly RecurringFault[];
  /** At most one kind of disturbance that ends by itself, after convergence (I21). It replaces the leader fault. */
  readonly transientFaults: readonly TransientFault[];
  /** For this long from the start of the faults, no node can write a ruleset record. */
  readonly refusesRecordsUs: number;
  /** At most one loss of a region with a forced promotion, after convergence (I16). */
  readonly regionLosses: readonly RegionLoss[];
  /** Whether the last phase repairs a set of machines that can elect a leader, or one that is too small. */
  readonly ending: "core" | "too_few";
}

/** Each seed selects a few of these kinds. */
const SWARM_KINDS = [
  "machine_dies",
  "sidecar_dies",
  "postgres_dies",
  "dies_at_effect",
  "pause",
  "pause_sidecar",
  "cut",
  "cut_wal",
  "cut_sidecars",
  "isolate",
  "split",
  "flap",
  "clog",
  "slow",
  "disk_hangs",
  "disk_fails",
  "replay_stalls",
  "shutdown",
  "all_die",
  "data_lost",
  "wiped",
  "state_torn",
  "restored",
  "cancel",
  "slot_lost",
] as const;

/** These test the clock assumptions, so only seeds with leases use them. */
const LEASE_KINDS = ["suspend", "pause_postgres", "clock_jump"] as const;

/** A sidecar restart that leaves PostgreSQL running. Selected independently, and more often than the other kinds. */
const RESTART_KINDS = ["sidecar_leaves"] as const;

/** Messages from an unknown node. Selected independently. The name seeds the generator, so it cannot be changed. */
const UNKNOWN_NODE_KINDS = ["stranger"] as const;

/** Full disks. Selected independently. */
const DISK_SPACE_KINDS = ["disk_full"] as const;

/** Nodes that are unfit to take over. Selected independently. */
const TAKEOVER_KINDS = ["unfit"] as const;

/** DNS outages. Selected independently. */
const DNS_KINDS = ["names_lost"] as const;

/** Faults that health probes detect. Selected independently. */
const UNHEALTHY_KINDS = ["storage_hangs", "refuses_connections"] as const;

/** Leader faults that the other nodes detect. The rest of `LEADER_FAULTS` need a leader that monitors its progress. */
export const CRASHES = ["postmaster_killed", "host_crashes", "partitioned", "sidecar_hangs", "sidecar_dead"] as const;
export const LEADER_FAULTS = [...CRASHES, ...UNHEALTHY_KINDS, "postgres_frozen", "replication_cut"] as const;
export type LeaderFault = (typeof LEADER_FAULTS)[number];

export const FAULT_KINDS = [
  ...SWARM_KINDS,
  ...LEASE_KINDS,
  ...RESTART_KINDS,
  ...UNKNOWN_NODE_KINDS,
  ...DISK_SPACE_KINDS,
  ...TAKEOVER_KINDS,
  ...DNS_KINDS,
  ...UNHEALTHY_KINDS,
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

const LEASE_SCENES = [
  "leader_cut_off",
  "leader_frozen",
  "leader_suspended",
  "sidecar_frozen",
  "sidecar_killed",
  "postmaster_killed",
  "granter_restarts",
  "disk_hangs_with_a_fence_due",
] as const;
/** A scene is a group of correlated actions (scenes.ts). */
export type SceneKind =
  | (typeof LEASE_SCENES)[number]
  | (typeof FAILSAFE_SCENES)[number]
  | "detect_lowered"
  | "newest_on_a_witness"
  | "newest_on_an_ineligible"
  | "diverged_comes_back"
  | "change_interrupted";

const MACHINES_MAX = 7;

/** Two clocks that drift by this much in opposite directions stay within the lease bound of 1000 ppm. */
const CLOCK_PPM_MAX = 499;

/** Maximum number of actions of each kind in a run. */
const MAX_ACTIONS: Readonly<Record<FaultKind, number>> = {
  machine_dies: 6,
  sidecar_dies: 6,
  postgres_dies: 6,
  dies_at_effect: 8,
  pause: 5,
  pause_sidecar: 4,
  cut: 8,
  cut_wal: 6,
  cut_sidecars: 6,
  isolate: 5,
  split: 4,
  flap: 3,
  clog: 6,
  slow: 4,
  disk_hangs: 4,
  disk_fails: 3,
  replay_stalls: 4,
  shutdown: 3,
  all_die: 2,
  data_lost: 1,
  wiped: 1,
  state_torn: 1,
  restored: 1,
  cancel: 6,
  slot_lost: 2,
  suspend: 4,
  pause_postgres: 4,
  clock_jump: 4,
  sidecar_leaves: 6,
  stranger: 20,
  disk_full: 6,
  unfit: 6,
  names_lost: 3,
  storage_hangs: 3,
  refuses_connections: 3,
};

/**
 * Faults that remove a vote permanently. They are rarer, since most runs would otherwise end without a possible leader.
 */
const PERMANENT_KINDS: ReadonlySet<FaultKind> = new Set(["data_lost", "wiped", "state_torn", "restored"]);

function policyFor(rng: Rng, nodes: number): Policy {
  if (rng.below(3) === 0) return "majority";
  // The configuration rejects `at_least: 1`: it would be the leader alone, which no PostgreSQL setting enforces.
  return { at_least: rng.between(2, nodes) };
}

/** Some seeds use per-leader quorums of the form "any k of these followers", which PostgreSQL can enforce. */
function quorumsPerLeader(seed: number, nodes: number): Policy | null {
  const rng = new Rng(seed, "quorums per leader");
  if (rng.below(6) !== 0) return null;
  const ids = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const quorums = ids.map((leader) => {
    const some = ids.filter((id) => id !== leader && rng.below(3) !== 0);
    const followers = some.length > 0 ? some : ids.filter((id) => id !== leader).slice(0, 1);
    return [leader, subsetsOfSize(followers, rng.between(1, followers.length))] as const;
  });
  return perLeader(Object.fromEntries(quorums));
}

/** Swarm testing: each run uses only a few kinds of faults, so that they do not mask each other. */
function faultsFor(rng: Rng): Record<FaultKind, number> {
  const faults = Object.fromEntries(FAULT_KINDS.map((kind) => [kind, 0])) as Record<FaultKind, number>;
  for (let i = rng.between(2, 7); i > 0; i--) {
    const kind = rng.pick(SWARM_KINDS);
    if (PERMANENT_KINDS.has(kind) && rng.below(3) !== 0) continue;
    faults[kind] = rng.between(1, MAX_ACTIONS[kind]);
  }
  return faults;
}

/** A rate that is zero in most seeds. */
function rare(rng: Rng, odds: number, max: number): number {
  return rng.below(odds) === 0 ? rng.between(1, max) : 0;
}

/** Each feature has its own generator, so that adding one does not change the runs of existing seeds. */
export function drawConfig(seed: number): SimConfig {
  return withFailsafe(drawConfigWithoutFailsafe(seed));
}

const FAILSAFE_SCENES = ["unsupervised_cut_off", "unsupervised_replaced", "sidecars_dead", "grpc_blocked"] as const;

/** The seeds without it cover the loss of the process, and older sidecars. */
function withFailsafe(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "failsafe");
  if (!config.leases || !config.progress || rng.below(4) === 0) return config;
  // The end of a sidecar could leave a reverted disk undetectable.
  const scenes = Array.from({ length: config.faults.restored > 0 ? 0 : rng.between(0, 2) }, () =>
    rng.pick(FAILSAFE_SCENES),
  );
  const olderSidecars = rng.below(8) === 0 ? 1 << rng.below(config.nodes) : 0;
  const isLong = config.transientFaults.length > 0 && olderSidecars === 0 && rng.below(3) === 0;
  return {
    ...config,
    failsafe: true,
    olderSidecars,
    unsupervisedDetects: rng.below(20) === 0 ? 0 : rng.pick([4, 6, 20]),
    scenes: [...config.scenes, ...scenes],
    transientFaults: isLong ? [rng.pick(UNSUPERVISED_FAULTS)] : config.transientFaults,
  };
}

export function drawConfigWithoutFailsafe(seed: number): SimConfig {
  const config = withInterruptedChanges(withTransientFault(drawMultiNodeConfig(seed)));
  return config.founders === 2 && new Rng(seed, "single node").below(3) === 0 ? asSingleNode(config) : config;
}

export function drawMultiNodeConfig(seed: number): SimConfig {
  const older = withUnknownNodes(
    withRewinds(withRestarts(withWitnesses(withLeases(withQuorumsPerLeader(withSlowReplay(drawBase(seed))))))),
  );
  const slow = withSlowMachines(
    withDnsOutages(withUnfitNodes(withFullDisks(withAdoption(withArbitraryRulesets(older))))),
  );
  return withRecurringFault(
    withWalLoss(withRegions(withLeaderFault(withUnhealthyServers(withoutSql(withTruncation(slow)))))),
  );
}

/**
 * In every ninth seed, the leader crashes during ruleset changes. These seeds are not drawn at random, so that they
 * include none of the regression seeds that predate the scene.
 */
function withInterruptedChanges(config: SimConfig): SimConfig {
  // A crash could leave a reverted disk undetectable.
  if (config.seed % 9 !== 0 || config.faults.restored > 0) return config;
  const chaosUs = config.chaosUs + 3_000 * config.detectMs;
  return { ...config, chaosUs, scenes: [...config.scenes, "change_interrupted"] };
}

/** One node bootstraps. Operators add the other machines, and may remove all members but one. */
export function asSingleNode(config: SimConfig): SimConfig {
  return {
    ...config,
    founders: 1,
    policy: "majority",
    chaosUs: 2 * config.chaosUs,
    witnesses: config.witnesses & ~1,
    neverLead: config.neverLead & ~1,
    regions: [],
    hasHome: false,
    manualFailover: false,
    regionLosses: [],
    transientFaults: config.transientFaults.map((fault) => (config.seed % 2 === 0 ? "single_node_stalls" : fault)),
    // Only another member can detect a reverted disk.
    faults: { ...config.faults, restored: 0 },
  };
}

export const RECURRING_FAULTS = [
  ...(["primary_refuses", "primary_hangs", "primary_fills_disk"] as const),
  ...(["all_refuse", "all_disks_full", "all_lose_shared_memory", "no_transaction_ids"] as const),
  ...(["standby_loses_wal", "standby_fails_logins"] as const),
] as const;
export type RecurringFault = (typeof RECURRING_FAULTS)[number];

/** An eighth of the bootstrapped seeds also run out of transaction IDs during a part of their other faults. */
function withRecurringFault(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "recurring faults");
  const refusesRecordsUs = rng.below(8) === 0 && config.founded ? rng.below(config.chaosUs) : 0;
  const isDrawn = config.progress && config.leaderFaults.length > 0 && config.walLosses.length === 0;
  const recurringFaults = isDrawn && rng.below(3) === 0 ? [rng.pick(RECURRING_FAULTS)] : [];
  return { ...config, refusesRecordsUs, recurringFaults };
}

export const TRANSIENT_FAULTS = [
  ...(["network_outage", "standbys_pause", "leader_cut_off", "leader_pauses"] as const),
  ...([
    "leader_sidecar_stalls",
    "leader_sidecar_killed",
    "follower_sidecar_stalls",
    "follower_sidecar_killed",
  ] as const),
  ...(["slow_state_write", "paused_quorum_loss", "single_node_stalls"] as const),
] as const;
/** These need a failsafe process on every node, and suspend no primary. */
export const UNSUPERVISED_FAULTS = [
  "long_leader_stall",
  "long_leader_death",
  "all_sidecars_dead",
  "grpc_blocked",
] as const;
export type TransientFault = (typeof TRANSIENT_FAULTS)[number] | (typeof UNSUPERVISED_FAULTS)[number];

/** The limits assume the features of production, and like the failover bound, machines of normal speed. */
function withTransientFault(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "transient faults");
  const { leases, progress, leaderFaults, walLosses, recurringFaults, regionLosses } = config;
  const hasOtherEnding = walLosses.length + recurringFaults.length + regionLosses.length > 0;
  if (!leases || !progress || leaderFaults.length === 0 || hasOtherEnding || rng.below(5) >= 2) return config;
  return { ...config, transientFaults: [rng.pick(TRANSIENT_FAULTS)] };
}

export const WAL_LOSSES = ["damage", "snapshot", "unnoticed"] as const;
export type WalLoss = (typeof WAL_LOSSES)[number];

/** Like the failover bound, the window for a loss of WAL assumes machines of normal speed. */
function withWalLoss(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "WAL losses");
  if (config.leaderFaults.length === 0 || config.regionLosses.length > 0 || rng.below(3) !== 0) return config;
  return { ...config, walLosses: [rng.pick(WAL_LOSSES)] };
}

/** In a third of the seeds that monitor progress, storage hangs or servers refuse new connections. */
function withUnhealthyServers(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "unhealthy servers");
  if (!config.progress || rng.below(3) !== 0) return config;
  const faults = { ...config.faults };
  for (const kind of UNHEALTHY_KINDS) faults[kind] = rng.between(0, MAX_ACTIONS[kind]);
  return { ...config, faults };
}

/** The failover bound applies only to machines that are not slowed down and whose clocks are within bounds. */
function withLeaderFault(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "leader faults");
  if (config.ending !== "core" || config.slowAtTheEnd > 0 || config.clocks === "beyond") return config;
  if (config.progress) return { ...config, leaderFaults: [rng.pick(LEADER_FAULTS)] };
  return rng.below(8) === 0 ? { ...config, leaderFaults: [rng.pick(CRASHES)] } : config;
}

/** A quarter of the seeds run without it, so that rewinds and clones stay frequent. */
function withTruncation(config: SimConfig): SimConfig {
  return { ...config, truncatesWal: new Rng(config.seed, "truncation").below(4) !== 0 };
}

/** In a quarter of the seeds, servers restart with a long crash recovery, or cannot begin hot standby. */
function withoutSql(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "without SQL");
  if (rng.below(4) !== 0) return config;
  const faults = { ...config.faults, postgres_dies: Math.max(config.faults.postgres_dies, 2) };
  return { ...config, faults, startsWithoutSql: rng.pick([300_000, 1_000_000]) };
}

/** In a third of the seeds, replay lags on some machines. */
function withSlowReplay(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "replay");
  return rng.below(3) === 0 ? { ...config, replayUsPerByte: rng.pick([300, 3_000, 10_000]) } : config;
}

/** A quarter of the seeds have a DNS outage, and most of those also restart a sidecar. */
function withDnsOutages(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "names");
  if (rng.below(4) !== 0) return config;
  const faults = { ...config.faults, names_lost: rng.between(1, MAX_ACTIONS.names_lost) };
  if (rng.below(4) !== 0) faults.sidecar_dies = Math.max(faults.sidecar_dies, 2);
  return { ...config, faults };
}

/** In a quarter of the seeds, the machines remain slow after all faults are repaired. */
function withSlowMachines(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "slow machines");
  if (config.ending !== "core" || rng.below(4) !== 0) return config;
  return { ...config, slowAtTheEnd: rng.pick([3, 30, 100]) };
}

/** In a quarter of the seeds, disks are temporarily full, in turn or simultaneously. */
function withFullDisks(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "full disks");
  if (rng.below(4) !== 0) return config;
  return { ...config, faults: { ...config.faults, disk_full: rng.between(1, MAX_ACTIONS.disk_full) } };
}

/** In a quarter of the seeds, some or all nodes are temporarily unfit to take over. */
function withUnfitNodes(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "unfit nodes");
  if (rng.below(4) !== 0) return config;
  return { ...config, faults: { ...config.faults, unfit: rng.between(1, MAX_ACTIONS.unfit) } };
}

/** Half of the seeds that bootstrap under faults adopt an existing PostgreSQL, whose primary must be eligible. */
function withAdoption(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "before");
  if (config.founded || rng.below(2) === 0) return config;
  const { witnesses, neverLead, policy } = config;
  // A generated policy has quorums only for the nodes that were eligible.
  const wasEligible = ((witnesses | neverLead) & 1) === 0;
  return {
    ...config,
    adopted: true,
    witnesses: witnesses & ~1,
    neverLead: neverLead & ~1,
    policy: wasEligible ? policy : "majority",
  };
}

/**
 * In a quarter of the bootstrapped seeds, an unknown node sends arbitrary messages. Before bootstrap, an empty node
 * would trust any report of an existing cluster and never bootstrap.
 */
function withUnknownNodes(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "strangers");
  if (!config.founded || rng.below(4) !== 0) return config;
  return { ...config, faults: { ...config.faults, stranger: rng.between(1, MAX_ACTIONS.stranger) } };
}

/** In a third of the seeds, operators restart sidecars while PostgreSQL keeps running. */
function withRestarts(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "restarts");
  if (rng.below(3) !== 0) return config;
  const faults = { ...config.faults, sidecar_leaves: rng.between(1, MAX_ACTIONS.sidecar_leaves) };
  if (rng.below(2) === 0) faults.sidecar_dies = Math.max(faults.sidecar_dies, rng.between(1, MAX_ACTIONS.sidecar_dies));
  return { ...config, faults };
}

/** Defaults for a seed without leases, witnesses or scenes. */
export const FEATURE_DEFAULTS = {
  leases: false,
  progress: false,
  failsafe: false,
  olderSidecars: 0,
  unsupervisedDetects: 0,
  clocks: "within",
  witnesses: 0,
  scenes: [],
  loweredDetectMs: 0,
  loweredAfterUs: 0,
  dataBytes: 0,
  observers: [],
  regions: [],
  hasHome: false,
  manualFailover: false,
  regionLosses: [],
  neverLead: 0,
  preferred: 0,
  anyRules: false,
  adopted: false,
  slowAtTheEnd: 0,
  replayUsPerByte: 0,
  startsWithoutSql: 0,
  truncatesWal: false,
  hasBackups: false,
  leaderFaults: [],
  walLosses: [],
  recurringFaults: [],
  transientFaults: [],
  refusesRecordsUs: 0,
} as const satisfies Partial<SimConfig>;

/** Most seeds use both leases and progress monitoring, as production does. */
function withLeases(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "leases");
  if (rng.below(5) === 0) return config;
  // A shorter `detect` is too short for leases.
  const detectMs = rng.pick([1000, 1000, 1500, 3000]);
  const longer = detectMs / config.detectMs;
  const clocks = rng.below(6) === 0 ? "beyond" : "within";
  const faults = { ...config.faults };
  for (const kind of LEASE_KINDS) {
    if (kind === "clock_jump" && clocks === "within") continue;
    if (rng.below(3) === 0) faults[kind] = rng.between(1, MAX_ACTIONS[kind]);
  }
  const scenes = Array.from({ length: rng.between(0, 3) }, () => rng.pick(LEASE_SCENES));
  const lowered = detectMs === 3000 && rng.below(2) === 0;
  const chaosUs = Math.floor(config.chaosUs * longer);
  return {
    ...config,
    detectMs,
    chaosUs,
    clocks,
    faults,
    leases: true,
    progress: config.progress || rng.below(8) !== 0,
    loweredDetectMs: lowered ? 1000 : 0,
    loweredAfterUs: lowered ? rng.below(chaosUs) : 0,
    scenes: lowered ? [...scenes, "detect_lowered"] : scenes,
    spikeUs: Math.floor(config.spikeUs * longer),
    duplicateWithinUs: Math.floor(config.duplicateWithinUs * longer),
    clockDriftPpm: clocks === "beyond" ? rng.pick([100_000, 300_000]) : rng.pick([0, 100, CLOCK_PPM_MAX]),
  };
}

/** Adds witnesses, and scenes that leave the newest WAL only on a witness. */
function withWitnesses(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "witnesses");
  const kind = rng.pick(["none", "none", "none", "none", "witnesses", "witnesses", "ineligible"] as const);
  if (kind === "none" || (typeof config.policy === "object" && "leaders" in config.policy)) return config;
  const { founders } = config;
  let witnesses = 0;
  const max = Math.max(1, founders - 2);
  if (kind === "witnesses") for (let i = rng.between(1, max); i > 0; i--) witnesses |= 1 << rng.below(founders);
  const policy: Policy = rng.below(2) === 0 ? { at_least: 2 } : config.policy;
  const scene = kind === "witnesses" ? "newest_on_a_witness" : "newest_on_an_ineligible";
  const scenes = [...config.scenes, ...Array.from({ length: rng.between(1, 2) }, () => scene as SceneKind)];
  return { ...config, witnesses, policy, scenes, hasBackups: witnesses !== 0 && rng.below(3) !== 0 };
}

/** Half of the seeds have pg_rewind, and in most of those the database is large enough that a rewind beats a clone. */
function withRewinds(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "data");
  if (rng.below(2) === 0) return config;
  const dataBytes = rng.pick([2 ** 24, 2 ** 34, 2 ** 34, 2 ** 34]);
  if (rng.below(2) === 0) return { ...config, dataBytes };
  // Allow time for a new leader, its checkpoint and the rewind.
  const chaosUs = config.chaosUs + 4_000_000;
  return { ...config, dataBytes, chaosUs, scenes: [...config.scenes, "diverged_comes_back"] };
}

/**
 * With per-leader quorums, another leader may be able to commit when the current one cannot. I9 requires it to take
 * over.
 */
function withQuorumsPerLeader(config: SimConfig): SimConfig {
  const policy = quorumsPerLeader(config.seed, config.founders);
  return policy === null ? config : { ...config, policy, progress: true };
}

function drawBase(seed: number): SimConfig {
  const rng = new Rng(seed, "config");
  const operators = new Rng(seed, "operators");
  const founders = rng.pick([2, 3, 3, 3, 3, 4, 4, 5, 5, 6]);
  const nodes = Math.min(MACHINES_MAX, founders + operators.pick([0, 0, 0, 1, 1, 2, 3]));
  const zoneCount = rng.between(1, 3);
  const detectMs = rng.pick([300, 300, 300, 600, 1000]);
  const quick = rng.between(50, 500);
  return {
    version: CONFIG_VERSION,
    seed,
    nodes,
    founders,
    admitObservers: operators.below(4) !== 0,
    changes: operators.below(2) === 0 ? 0 : operators.between(1, 8),
    zones: Array.from({ length: nodes }, (_, i) => "abc"[i % zoneCount] ?? "a"),
    policy: policyFor(rng, founders),
    detectMs,
    founded: rng.below(8) !== 0,
    chaosUs: detectMs * 1000 * rng.between(6, 16),
    latencyUs: [quick, quick + rng.pick([100, 2_000, 20_000])],
    spikes: rare(rng, 3, 50_000),
    spikeUs: detectMs * 1000 * 2,
    loss: rare(rng, 3, 300_000),
    duplicates: rare(rng, 2, 300_000),
    duplicateWithinUs: detectMs * 1000 * rng.pick([1, 4, 16]),
    persistUs: [rng.pick([100, 500]), rng.pick([700, 3_000, 30_000])],
    persistSlow: rare(rng, 4, 100_000),
    persistFails: rare(rng, 8, 5_000),
    flushUs: [100, rng.pick([500, 5_000, 50_000])],
    replayUs: [50, rng.pick([500, 20_000, 200_000])],
    replayStalls: rare(rng, 4, 100_000),
    operationFails: rare(rng, 3, 80_000),
    operationSlow: rare(rng, 3, 100_000),
    promoteSwallowed: rare(rng, 3, 300_000),
    falseAcks: rng.pick([0, 500_000, 1_000_000]),
    cascades: rng.pick([0, 0, 1_000_000]),
    slotless: false,
    namesLateUs: rng.pick([2_000, 22_000, 240_000]),
    clockDriftPpm: rng.pick([0, 100, 1_000]),
    faults: faultsFor(rng),
    writes: rng.between(20, 80),
    reads: rng.between(0, 20),
    ...FEATURE_DEFAULTS,
    observers: Array.from({ length: nodes - founders }, (_, i) => `n${founders + i + 1}`).filter(
      (_, i) => (seed + i) % 3 === 0,
    ),
    ending: rng.below(5) === 0 ? "too_few" : "core",
  };
}
