/** Operators who delete data as soon as the core's rule permits it, and the checks of I17. */

import {
  backupExpiryOf,
  type ClusterFacts,
  previousDataDeletionOf,
  removedNodesIn,
  storedFactsOf,
} from "../../../src/core/retention/facts.js";
import { whyKeep } from "../../../src/core/retention/rule.js";
import { effectiveRulesetsOf } from "../../../src/core/ruleset/effective_rulesets.js";
import type { State } from "../../../src/core/state/state.js";
import { statusOf } from "../../../src/core/status/status.js";
import { isFresh } from "../../../src/core/view/peers.js";
import { NO_KNOWN_POSITIONS } from "../../../src/core/wal/known_positions.js";
import type { Action } from "../schedule/action.js";
import type { SimConfig } from "../schedule/config.js";
import type { Machine } from "./machine.js";
import { Rng } from "./prng.js";
import { commonAncestor, formatTip, holds, rulesetsOf, type Tip } from "./wal.js";
import type { World } from "./world.js";

type Request = Extract<Action, { readonly kind: "delete" }>;

const ATTEMPTS_PER_DETECT = 20;

/** Generates deletions after half of the restores, and at any time in a tenth of the seeds. */
export function drawDeletions({ seed, chaosUs, nodes, detectMs }: SimConfig, others: readonly Action[]): Action[] {
  const rng = new Rng(seed, "deletions");
  const restores = others.filter(({ kind }) => kind === "restore" && rng.below(2) === 0);
  const times = restores.map(({ at }) => at + rng.below(detectMs * 1000));
  if (rng.below(10) === 0) times.push(rng.below(chaosUs), rng.below(chaosUs));
  return times.map((at) => ({
    at,
    kind: "delete",
    what: rng.pick(["node_data", "previous_data", "backups"] as const),
    node: rng.below(nodes),
    forUs: rng.between(1_000, detectMs * 3_000),
  }));
}

/** Repeats the request until it is permitted or the faults end. @param wipe deletes the node's data and state. */
export function requestDeletion(machine: Machine, request: Request, wipe: () => void): void {
  const { world } = machine;
  if (world.nowUs >= world.chaosFromUs + world.config.chaosUs) return;
  const attempts = {
    node_data: () => reinit(machine, wipe),
    previous_data: () => removePrevious(machine),
    backups: () => expireBackups(world),
  };
  if (attempts[request.what]()) {
    world.log(`the deletion of ${request.what} is permitted on ${machine.id}`);
    world.mark(`deleted ${request.what}`);
  } else world.after((world.detectMs * 1000) / ATTEMPTS_PER_DETECT, () => requestDeletion(machine, request, wipe));
}

/** Checks what `reinit` and `rejoin --discard-old-data` would delete on each machine, and changes nothing. */
export function tryDeletions(world: World): void {
  for (const machine of world.machines) {
    mayReinit(machine);
    if (machine.disk?.forceRemoved !== true) continue;
    // The simulator saves no lost commits, and the node either detects that or cannot read its report.
    for (const isLossSaved of [false, null])
      if (whyKeep({ kind: "force_removed_data", isLossSaved, acceptsLoss: false }) === null)
        requireNoAbandonedCommits(machine, "rejoin");
  }
}

/** Keeps checking `reinit` on the machine that has the last copy of these commits, until a swap or a leader has them. */
export function tryDeletingCommits(machine: Machine, commits: Tip, untilUs: number): void {
  const { world, id, disk, postgres } = machine;
  if (
    world.nowUs > untilUs ||
    disk === null ||
    !holds(postgres.flushed, commits) ||
    holds(world.checker.decided, commits)
  )
    return;
  const leader = leaderStateOf(world);
  const own = { kind: "node_data", node: id, isWitness: false, hasData: true } as const;
  const [stored, acceptsLoss] = [
    storedFactsOf(disk, machine.storedPositions.known),
    disk.discardedCommits !== undefined,
  ];
  if (leader !== undefined && whyKeep({ ...own, stored, cluster: clusterFactsOf(leader), acceptsLoss }) === null)
    world.violate("I17", `reinit is permitted while only ${id} has ${formatTip(commits)}`);
  world.after((world.detectMs * 1000) / ATTEMPTS_PER_DETECT, () => tryDeletingCommits(machine, commits, untilUs));
}

function reinit(machine: Machine, wipe: () => void): boolean {
  if (!mayReinit(machine)) return false;
  const { restoreJob } = machine.postgres;
  const { directories } = restoreJob;
  wipe();
  restoreJob.directories = directories;
  return true;
}

/** Checks every variant of the command, and returns whether the plain one is permitted. */
function mayReinit(machine: Machine): boolean {
  const { world, id, disk, postgres } = machine;
  const leader = leaderStateOf(world);
  if (leader === undefined || disk === null) return false;
  // These checks must not depend on the positions file, which lags.
  const stored = machine.stateTorn ? null : storedFactsOf(disk, NO_KNOWN_POSITIONS);
  const own = { kind: "node_data", node: id, isWitness: machine.witness, hasData: postgres.hasData, stored } as const;
  const current = clusterFactsOf(leader);
  const permits = (cluster: ClusterFacts, acceptsLoss: boolean) => whyKeep({ ...own, cluster, acceptsLoss }) === null;
  const refusal = whyKeep({ ...own, cluster: current, acceptsLoss: false });
  if (refusal !== null) world.markOnce(`reinit_refused ${refusal.code}`);
  else requireNoAbandonedCommits(machine, "reinit");
  if (whyKeep({ ...own, stored: null, cluster: current, acceptsLoss: true }) === null)
    requireNoAbandonedCommits(machine, "reinit with an unreadable state file");
  const isListed = rulesetsOf(world.checker.decided).some(({ forceRemoved }) =>
    forceRemoved?.some((node) => node.id === id && node.incarnation === disk.incarnation),
  );
  if (isListed && permits(current, true)) requireNoAbandonedCommits(machine, "reinit --discard-old-data");
  if (refusal === null) requireOtherCopy(machine);
  // The same nodes may also have bootstrapped a second cluster.
  if (permits({ ...current, systemIdentifier: "another" }, false) && partOf(postgres.flushed, world.checker.decided))
    world.violate("I17", `reinit deletes the commits on ${id} for a leader of another system`);
  return refusal === null;
}

function removePrevious(machine: Machine): boolean {
  const { world, loop, postgres } = machine;
  const { restoreJob } = postgres;
  if (loop === null || !keepsPreviousData(machine) || whyKeep(previousDataDeletionOf(loop.state)) !== null)
    return false;
  const { decided } = world.checker;
  for (const { source, tip } of restoreJob.directories) {
    const isUndecided = source.kind === "previous" && source.term > (decided?.branch.timeline ?? 0n);
    if (isUndecided && !holds(postgres.flushed, partOf(tip, decided)))
      world.violate("I17", `${machine.id} deletes ${formatTip(tip)} before its restore has taken effect`);
  }
  restoreJob.directories = restoreJob.directories.filter(({ source }) => source.kind !== "previous");
  return true;
}

function expireBackups(world: World): boolean {
  const leader = leaderStateOf(world);
  if (leader?.volatile.leading == null) return false;
  const expiry = backupExpiryOf(leader, leader.volatile.leading);
  // The simulator has no monitors, so a running sidecar's directories are read directly.
  const members = expiry.members.map((member) => {
    const machine = world.machineById(member.id);
    return { ...member, keepsPreviousData: machine?.loop == null ? null : keepsPreviousData(machine) };
  });
  if (whyKeep({ ...expiry, members }) !== null) return false;
  for (const machine of world.machines.filter((m) => members.some(({ id }) => id === m.id))) {
    if (keepsPreviousData(machine)) world.violate("I17", `backups expire while ${machine.id} has previous data`);
    requireNoAbandonedCommits(machine, "the expiry of backups");
  }
  return true;
}

function keepsPreviousData({ postgres }: Machine): boolean {
  return postgres.restoreJob.directories.some(({ source }) => source.kind === "previous");
}

function partOf(wal: Tip | null, history: Tip | null): Tip | null {
  return wal && history && commonAncestor(wal, history);
}

/** Requires that the node's data has no commit that a restore or a forced promotion has left behind. */
function requireNoAbandonedCommits({ world, id, witness, postgres }: Machine, command: string): void {
  // No restore can be undone from the WAL of a witness.
  const ends = [...(witness ? [] : world.restores.abandoned), world.forcedPromotions.removedSide?.decided ?? null];
  for (const part of ends.map((end) => partOf(postgres.flushed, end)))
    if (!holds(world.checker.decided, part))
      world.violate("I17", `${command} is permitted while ${id} has ${formatTip(part)}, which the leader lacks`);
}

function requireOtherCopy(machine: Machine): void {
  const { world, id, postgres } = machine;
  const part = partOf(postgres.flushed, world.checker.decided);
  if (!world.machines.some((other) => other !== machine && holds(other.postgres.flushed, part)))
    world.violate("I17", `reinit deletes the last copy of ${formatTip(part)} on ${id}`);
}

/** A command that reaches several leaders uses the newest one of the surviving side. */
function leaderStateOf({ checker, machines, forcedPromotions }: World): State | undefined {
  return machines
    .flatMap((machine) => (forcedPromotions.isOnRemovedSide(machine) ? [] : (machine.loop?.state ?? [])))
    .find(
      ({ volatile: { leading } }) =>
        leading?.stage === "established" && leading.term === checker.decided?.branch.timeline,
    );
}

/** What `src/admin_client/node/reinit_safety.ts` reads from the leader's status. */
function clusterFactsOf(state: State): ClusterFacts {
  const own = statusOf(state);
  const rules = effectiveRulesetsOf(own.rulesets);
  const streaming = Object.values(state.volatile.peers)
    .flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []))
    .filter(({ voter, streaming, term }) => voter && streaming && term === own.term);
  return {
    leader: own.node,
    systemIdentifier: own.systemIdentifier,
    history: state.volatile.leading?.history ?? { timeline: own.term, ancestors: [] },
    restoreTerm: own.restoreTerm ?? null,
    removedNodes: removedNodesIn(rules),
    ruleset: rules?.newestDecided === true && own.change === null ? rules.newest : null,
    isPaused: own.pause.paused,
    nodes: [own, ...streaming].map(({ node }) => ({ id: node, defect: false, isDataSuspect: false })),
  };
}
