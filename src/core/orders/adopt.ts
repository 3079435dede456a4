/**
 * Adopts an existing PostgreSQL installation: its primary becomes the first leader, with all its data
 * (docs/development/protocol.md#bootstrap-from-existing-data).
 *
 * All preconditions are checked, and all blockers reported together, before any server is touched. This node then
 * coordinates an ordinary bootstrap election.
 */

import { TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { Blocked } from "../messages/nodes.js";
import type { AdoptionPlan, AdoptRequest, OrderRefusal } from "../messages/operators.js";
import type { Objection, Unadopted } from "../messages/unadopted.js";
import { UNLOGGED } from "../messages/unadopted.js";
import { firstRules } from "../proposal/decide.js";
import { satisfied } from "../quorum/policy.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { initialRulesetText } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { unadoptedNodes, unadoptedOf } from "../view/adoption.js";
import { highestTerm, knownLeader } from "../view/leaders.js";
import { isFresh } from "../view/peers.js";
import { foundingText } from "../view/self.js";
import { refuseHandover } from "./answers.js";
import { underWay } from "./switchover.js";

export function onAdopt(ctx: StepContext, call: string, request: AdoptRequest): void {
  const { leaderTransfer, stopping } = ctx.volatile;
  if (leaderTransfer?.call === call) return;
  if (leaderTransfer !== null) return refuseHandover(ctx, call, underWay(leaderTransfer));
  const obstacles = stopping ? [beingStopped(ctx.self)] : obstaclesTo(ctx.state(), request);
  const own = ctx.postgres.unadopted;
  const first = obstacles[0];
  if (first !== undefined || own === null) {
    const plan = own !== null && request.dryRun ? planWith(ctx, own, obstacles) : null;
    return refuseHandover(ctx, call, allOf(first ?? nothingHere([]), obstacles), plan);
  }
  const { systemIdentifier } = own;
  if (request.dryRun) {
    const plan = planOf(ctx, systemIdentifier);
    return ctx.emit({ kind: "answer_handover", call, result: { kind: "planned", plan } });
  }
  ctx.promise({ adopting: { systemIdentifier } });
  ctx.set({
    leaderTransfer: {
      kind: "failover",
      stage: "electing",
      call,
      to: ctx.self,
      from: null,
      term: TERM_NONE,
      looks: 0,
      cause: request.cause,
      sinceMs: ctx.nowMs,
      untilMs: ctx.nowMs + request.deadlineMs,
      waitsFor: "",
    },
  });
  ctx.note(
    "warn",
    "adoption_asked",
    `adoption of the PostgreSQL server with system identifier ${systemIdentifier} requested: ${request.cause}`,
    {
      system: systemIdentifier,
    },
  );
}

/**
 * Why this node must not start the election for an adoption in progress; null if it may. The checks are repeated while
 * the primary is untouched, since days may have passed since the request. Until the primary is taken over, only its own
 * node coordinates.
 */
export function whyAdoptionWaits(ctx: StepContext): Blocked | null {
  if (ctx.durable.adopting == null) return null;
  if (ctx.postgres.unadopted === null) {
    const next = unadoptedNodes(ctx.state());
    if (next.length === 0) return null;
    const names = next.join(" and ");
    const reason = `adoption is in progress, and PostgreSQL on ${names} has not been taken over yet`;
    return { code: "adopting", reason, missing: [], nextStep: `check ${names} in quorate status` };
  }
  const obstacles = obstaclesTo(ctx.state(), { emptyUnlogged: true, waitForClones: true });
  const [first] = obstacles;
  return first === undefined ? null : { ...allOf(first, obstacles), code: "adopting" };
}

/** The plan that applies once the blockers are fixed; null if fixing them may change a node's role. */
function planWith(ctx: StepContext, own: Unadopted, obstacles: readonly Obstacle[]): AdoptionPlan | null {
  if (!obstacles.every(({ leavesPlan }) => leavesPlan === true)) return null;
  const toDo = obstacles.map(({ reason, nextStep }) => ({ reason, nextStep }));
  return { ...planOf(ctx, own.systemIdentifier), toDo };
}

interface Obstacle extends Objection {
  /** However this blocker is fixed, the same nodes lead, follow and clone. */
  readonly leavesPlan?: true;
  readonly code: OrderRefusal["code"];
  readonly nodes: readonly NodeId[];
}

function obstacle(code: Obstacle["code"], nodes: readonly NodeId[], reason: string, nextStep: string): Obstacle {
  return { code, nodes, reason, nextStep };
}

/** Combines all blockers into one refusal, so that the operator can fix them all before retrying. */
function allOf(first: Obstacle, obstacles: readonly Obstacle[]): OrderRefusal {
  const each = (of: (o: Obstacle) => string) => [...new Set(obstacles.map(of))].join("; ");
  return {
    code: first.code,
    reason: each(({ reason }) => reason) || first.reason,
    missing: [...new Set(obstacles.flatMap(({ nodes }) => nodes))].sort(),
    nextStep: each(({ nextStep }) => nextStep) || first.nextStep,
  };
}

function beingStopped(self: NodeId): Obstacle {
  return obstacle("stopping", [], `${self} is shutting down`, "retry when the sidecar is running");
}

function nothingHere(primaries: readonly NodeId[]): Obstacle {
  return primaries.length === 0
    ? obstacle(
        "nothing_to_adopt",
        [],
        "no reachable node has an unmanaged PostgreSQL primary",
        "check quorate status; a stopped standby must first be promoted with the tool that managed it",
      )
    : obstacle(
        "not_here",
        primaries,
        `the primary is on ${primaries.join(" and ")}`,
        `send the request to ${primaries.join(" or ")}`,
      );
}

/** Everything that currently prevents the adoption. Has no side effects. */
function obstaclesTo(
  state: State,
  { emptyUnlogged, waitForClones }: Pick<AdoptRequest, "emptyUnlogged" | "waitForClones">,
): readonly Obstacle[] {
  const { config, volatile } = state;
  const ids = config.initial.nodes.map(({ id }) => id);
  const held = ids.flatMap((id) => {
    const unadopted = unadoptedOf(state, id);
    return unadopted === null ? [] : [{ id, unadopted }];
  });
  const primaries = held.filter(({ unadopted }) => unadopted.primary).map(({ id }) => id);
  const own = volatile.postgres.unadopted;
  const exists = existingCluster(state);
  if (exists !== null) return [exists];
  if (own?.primary !== true) return [nothingHere(primaries)];
  const others = held.filter(({ id }) => id !== config.self);
  return [
    ...silentNodes(state, ids),
    ...otherConfigurations(state, ids),
    ...(primaries.length > 1 ? [severalPrimaries(primaries)] : []),
    ...others.flatMap(({ id, unadopted }) => notOfThePrimary(own, id, unadopted)),
    ...(waitForClones
      ? []
      : tooFewCopies(
          state,
          held.map(({ id }) => id),
        )),
    ...held.flatMap(({ id, unadopted }) =>
      unadopted.objections
        .filter(({ code }) => code !== UNLOGGED || !emptyUnlogged)
        .map(({ reason, nextStep }) => ({
          ...obstacle("not_adoptable", [id], `${id}: ${reason}`, nextStep),
          leavesPlan: true as const,
        })),
    ),
  ];
}

/** A cluster is adopted only once, and never beside an existing cluster. */
function existingCluster(state: State): Obstacle | null {
  const { config, durable, volatile } = state;
  const known = knownLeader(state);
  const holders = Object.entries(volatile.peers).flatMap(([id, { status }]) =>
    status !== null && status.rulesets.length > 0 ? [id] : [],
  );
  const founded = config.initial.founded === true || durable.sawCluster === true;
  if (known === null && holders.length === 0 && !founded) return null;
  return obstacle(
    "cluster_exists",
    holders,
    `cannot adopt data because the cluster already exists${known === null ? "" : ` (leader: ${known.leader})`}`,
    `if this data belongs to ${config.self}, restore its state directory; otherwise move the data aside so that ` +
      "the node is cloned",
  );
}

function silentNodes(state: State, ids: readonly NodeId[]): readonly Obstacle[] {
  const silent = ids.filter((id) => id !== state.config.self && !isFresh(state, lookUp(state.volatile.peers, id)));
  if (silent.length === 0) return [];
  const names = silent.join(" and ");
  return [
    obstacle(
      "not_possible",
      silent,
      `${names} ${silent.length === 1 ? "is" : "are"} unreachable, and bootstrap requires all nodes`,
      `start ${names}`,
    ),
  ];
}

function otherConfigurations(state: State, ids: readonly NodeId[]): readonly Obstacle[] {
  const own = foundingText(state);
  const different = ids.filter((id) => {
    const status = lookUp(state.volatile.peers, id)?.status;
    return status != null && status.initial !== own;
  });
  if (different.length === 0 && own === initialRulesetText(state.config.initial)) return [];
  const reason = `the policy or node list differs on ${different.join(" and ") || state.config.self}`;
  return [
    obstacle(
      "not_possible",
      different,
      reason,
      "install the same configuration file on every host and restart the sidecars",
    ),
  ];
}

/** Without enough standbys, the leader is not established and rejects clients until a clone has finished. */
function tooFewCopies({ config }: State, holders: readonly NodeId[]): readonly Obstacle[] {
  const { initial, self } = config;
  if (satisfied(firstRules(initial), self, new Set(holders))) return [];
  const names = `only ${holders.join(" and ")} ${holders.length > 1 ? "have" : "has"}`;
  return [
    obstacle(
      "not_adoptable",
      [],
      `${names} the data: clients could neither read nor write until an empty node has finished cloning`,
      `first create a standby of ${self} on another node, for example with pg_basebackup, or accept the downtime ` +
        "with --wait-for-clones",
    ),
  ];
}

export const DIVERGED =
  "has WAL that differs from the primary's: it once ran independently, or is ahead of the primary";

export function severalPrimaries(primaries: readonly NodeId[]): Obstacle {
  const names = primaries.join(" and ");
  const next = "choose the node with the correct data, and move the data of the others aside so that they are cloned";
  return obstacle("not_adoptable", primaries, `found more than one primary, on ${names}`, next);
}

/** Why another node's WAL is not part of the primary's, based on what both have reported. */
function notOfThePrimary(primary: Unadopted, id: NodeId, theirs: Unadopted): readonly Obstacle[] {
  const aside = `move the data of ${id} aside so that it is cloned`;
  const against = (reason: string, next = aside) => [obstacle("not_adoptable", [id], `${id} ${reason}`, next)];
  if (theirs.systemIdentifier !== primary.systemIdentifier)
    return against(
      `has a different system identifier (${theirs.systemIdentifier}, expected ${primary.systemIdentifier})`,
    );
  if (theirs.primary) return [];
  if (theirs.position.timeline !== primary.position.timeline)
    return against(
      `is on timeline ${theirs.position.timeline}, but the primary is on timeline ${primary.position.timeline}`,
      `let ${id} catch up with the primary; if it cannot, ${aside}`,
    );
  const { sample } = theirs;
  if (sample === null)
    return against(
      "has no WAL that can be compared with the primary's",
      `let ${id} stream from the primary, then retry`,
    );
  const seen = primary.compared.find((c) => c.node === id && c.digest === sample.digest);
  switch (seen?.result) {
    case "same":
      return [];
    case "differs":
      return against(DIVERGED);
    case "gone":
      return against(
        "has not replayed any WAL that the primary still has: it is lagging, or its replication is stuck",
        `let ${id} catch up and retry after a few seconds; if it does not catch up, check its PostgreSQL log`,
      );
    default:
      return against("has not been compared with the primary yet", "retry in a few seconds");
  }
}

function planOf(ctx: StepContext, systemIdentifier: string): AdoptionPlan {
  const state = ctx.state();
  const does = (id: NodeId): AdoptionPlan["nodes"][number]["does"] =>
    id === ctx.self ? "leads" : unadoptedOf(state, id) === null ? "clones" : "follows";
  const nodes = ctx.config.initial.nodes.map(({ id }) => ({ id, does: does(id) }));
  return { leader: ctx.self, systemIdentifier, term: highestTerm(ctx) + 1n, nodes };
}
