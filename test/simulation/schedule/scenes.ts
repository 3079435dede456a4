import { Rng } from "../world/prng.js";
import type { Action } from "./action.js";
import { LEADER } from "./action.js";
import type { SceneKind, SimConfig } from "./config.js";

/**
 * Generates scenes: correlated actions that each test one protocol rule, and that independent draws would rarely
 * produce.
 */
export function drawScenes(config: SimConfig): Action[] {
  const rng = new Rng(config.seed, "scenes");
  return config.scenes.flatMap((kind) => drawScene(kind, rng, config));
}

function drawScene(kind: SceneKind, rng: Rng, config: SimConfig): Action[] {
  const { chaosUs, nodes, detectMs } = config;
  const detectUs = detectMs * 1000;
  // The scene must end within the fault phase.
  const at = rng.below(Math.floor((chaosUs * 2) / 3));
  const forUs = detectUs * rng.between(1, 5);
  const node = LEADER;
  const all = 2 ** nodes - 1;
  switch (kind) {
    case "leader_cut_off":
      return [
        ...isolation(at, forUs, all),
        ...reads(at, forUs, rng),
        // Some runs change the ruleset at the same time.
        ...(rng.below(3) === 0 ? [change(rng, Math.max(0, at - rng.below(detectUs)))] : []),
      ];
    case "leader_frozen":
      return [{ at, kind: "pause", node, forUs }, ...reads(at, forUs, rng)];
    case "leader_suspended":
      return [
        { at, kind: "suspend", node, forUs },
        ...reads(at, forUs, rng),
        // In some runs the node is partitioned when it resumes, so it receives no update from the others.
        ...(rng.below(2) === 0 ? isolation(at, forUs + 2 * detectUs, all) : []),
      ];
    case "sidecar_frozen":
      return [{ at, kind: "pause_sidecar", node, forUs }, ...reads(at, forUs, rng)];
    case "sidecar_killed":
      return [{ at, kind: "sidecar_dies", node, forUs }, ...reads(at, forUs, rng)];
    case "postmaster_killed":
      return [{ at, kind: "postgres_dies", node, forUs }];
    case "granter_restarts": {
      const granter = rng.below(nodes);
      return [...isolation(at, forUs, all), { at: at + 1_000, kind: "sidecar_dies", node: granter, forUs: 10_000 }];
    }
    case "disk_hangs_with_a_fence_due":
      return [...isolation(at, forUs, all), { at: at + rng.below(detectUs), kind: "disk_hangs", node, forUs }];
    case "detect_lowered":
      // The sidecars restart in turn, the leader's last. The leader is partitioned just after its followers have
      // restarted.
      return [
        ...Array.from({ length: nodes }, (_, i) => ({
          at: config.loweredAfterUs + i * rng.below(detectUs),
          kind: "sidecar_dies" as const,
          node: i,
          forUs: 5_000,
        })),
        ...isolation(config.loweredAfterUs + rng.below(detectUs), 2 * detectUs, all),
      ];
    case "newest_on_a_witness":
      return newestOn(config.witnesses, at, rng, config);
    case "newest_on_an_ineligible": {
      const demoted = rng.below(config.founders);
      const early = Math.floor(at / 2);
      return [
        { at: early, kind: "change", node: LEADER, what: "demote", draw: demoted, waitMs: 4 * detectMs },
        ...newestOn(1 << demoted, at, rng, config),
      ];
    }
    case "diverged_comes_back":
      return divergedComesBack(rng, config);
    case "change_interrupted":
      return interruptedChanges(rng, config);
    default:
      return withoutSidecars(kind, Math.floor(at / 2), rng, config);
  }
}

/** Sidecars fail while PostgreSQL keeps running. The followers' may return first, and then elect. */
function withoutSidecars(kind: SceneKind, at: number, rng: Rng, { nodes, detectMs }: SimConfig): Action[] {
  const detectUs = detectMs * 1000;
  const all = 2 ** nodes - 1;
  const forUs = detectUs * rng.between(3, 9);
  const later = at + rng.below(3 * detectUs);
  const leaderFails: Action = {
    at,
    kind: rng.pick(["sidecar_dies", "pause_sidecar", "sidecar_leaves"] as const),
    node: LEADER,
    forUs,
  };
  const others = Array.from({ length: nodes }, (_, node): Action => {
    const kind = rng.pick(["sidecar_dies", "pause_sidecar"] as const);
    return { at: at + 1 + rng.below(detectUs), kind, node, forUs: rng.below(forUs) };
  });
  const cut = rng.below(2) === 0 ? isolation(later, forUs, all) : [];
  if (kind === "grpc_blocked")
    return [{ at, kind: "cut", what: "sidecars", from: all, to: all, forUs: rng.below(forUs) }, ...cut];
  if (kind === "sidecars_dead") return [leaderFails, ...others, ...cut];
  if (kind === "unsupervised_cut_off")
    return [leaderFails, ...isolation(later, forUs, all), ...reads(later, forUs, rng)];
  const request = {
    kind: "admin_request",
    what: "failover",
    node: rng.below(nodes),
    deadlineMs: 4 * detectMs,
  } as const;
  return [leaderFails, { ...request, at: later }, ...reads(later, forUs, rng)];
}

/** A leader refuses most changes during other faults, so none begins in the first seconds of `change_interrupted`. */
export function isDisplacedByScene({ scenes, detectMs, founders }: SimConfig, action: Action): boolean {
  if (!scenes.includes("change_interrupted") || founders === 1 || action.at >= 3_000 * detectMs) return false;
  return action.kind !== "write" && action.kind !== "read" && !("crashAt" in action);
}

/**
 * An election voids a proposal only if it recruits the writer, and has a quorum under the old ruleset but none under the
 * new one. So the new ruleset needs more nodes, and the writer usually returns first.
 */
function interruptedChanges(rng: Rng, { nodes, founders, detectMs, chaosUs }: SimConfig): Action[] {
  const detectUs = detectMs * 1000;
  const times = [detectUs / 4, detectUs, ...Array.from({ length: 4 }, () => rng.below(chaosUs))];
  return times.map((at) => ({
    at,
    kind: "change",
    node: LEADER,
    what: nodes > founders ? rng.pick(["all_copies", "grow", "disjoint"] as const) : "all_copies",
    draw: rng.below(2 ** 30),
    waitMs: detectMs,
    crashAt: rng.pick(["proposed", "decided"] as const),
  }));
}

/**
 * The leader writes in isolation until a new leader is established and has checkpointed. Another node may crash when it
 * returns.
 */
function divergedComesBack(rng: Rng, { nodes, detectMs, chaosUs }: SimConfig): Action[] {
  const detectUs = detectMs * 1000;
  const forUs = 2_000_000 + 2 * detectUs;
  const at = rng.below(Math.max(1, chaosUs - forUs - 1_500_000));
  const back = at + forUs;
  const write = (): Action => ({ at: at + rng.below(detectUs), kind: "write", client: 0 });
  const kind = rng.pick(["machine_dies", "sidecar_dies", "postgres_dies"] as const);
  const dies: Action = {
    at: back + rng.below(600_000),
    kind,
    node: rng.pick([LEADER, rng.below(nodes)]),
    forUs: detectUs * rng.pick([1, 8]),
  };
  return [
    ...isolation(at, forUs, 2 ** nodes - 1),
    ...Array.from({ length: 4 }, write),
    ...(rng.below(2) === 0 ? [dies] : []),
  ];
}

/** Only `receivers` receive the leader's WAL for a while. Then the leader crashes and the links are restored. */
function newestOn(receivers: number, at: number, rng: Rng, { nodes, detectMs }: SimConfig): Action[] {
  const detectUs = detectMs * 1000;
  const others = (2 ** nodes - 1) & ~receivers;
  const cutUs = rng.between(detectUs / 4, detectUs / 2);
  const write = (): Action => ({ at: at + rng.below(cutUs), kind: "write", client: 0 });
  return [
    { at, kind: "cut", what: "wal", from: LEADER, to: others, forUs: cutUs },
    ...Array.from({ length: 3 }, write),
    { at: at + cutUs - 1_000, kind: "machine_dies", node: LEADER, forUs: detectUs * rng.between(4, 20) },
  ];
}

function isolation(at: number, forUs: number, all: number): Action[] {
  return [
    { at, kind: "cut", what: "all", from: LEADER, to: all, forUs },
    { at, kind: "cut", what: "all", from: all, to: LEADER, forUs },
  ];
}

function reads(at: number, forUs: number, rng: Rng): Action[] {
  return Array.from({ length: 4 }, () => ({ at: at + rng.below(forUs), kind: "read" as const, client: 0 }));
}

function change(rng: Rng, at: number): Action {
  const what = rng.pick(["policy", "grow", "shrink", "swap"] as const);
  return { at, kind: "change", node: LEADER, what, draw: rng.below(2 ** 30), waitMs: 0 };
}
