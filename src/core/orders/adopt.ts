/**
 * An operator adopts a Postgres that ran before Quorate: its primary becomes the first leader, with all its data
 * (docs/development/protocol.md#bootstrap-from-existing-data).
 *
 * Everything that could stand in the way is looked at before any Postgres is touched, and told at once. Then the election
 * that founds every cluster runs, and this node coordinates it.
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
    `an operator adopts the Postgres of system ${systemIdentifier}: ${request.cause}`,
    {
      system: systemIdentifier,
    },
  );
}

/**
 * Why this node begins no election for an adoption under way; null: it may. The order is checked again as long as the
 * primary is untouched: since it was given, days may have passed. And until that one is taken over, its own node
 * coordinates.
 */
export function whyAdoptionWaits(ctx: StepContext): Blocked | null {
  if (ctx.durable.adopting == null) return null;
  if (ctx.postgres.unadopted === null) {
    const next = unadoptedNodes(ctx.state());
    if (next.length === 0) return null;
    const names = next.join(" and ");
    const reason = `an adoption is under way, and the Postgres of ${names} is not taken over yet`;
    return { code: "adopting", reason, missing: [], nextStep: `see what quorate status says of ${names}` };
  }
  const obstacles = obstaclesTo(ctx.state(), { emptyUnlogged: true, waitForClones: true });
  const [first] = obstacles;
  return first === undefined ? null : { ...allOf(first, obstacles), code: "adopting" };
}

/** What happens once a person has done what is in the way; null if that may change what becomes of a node. */
function planWith(ctx: StepContext, own: Unadopted, obstacles: readonly Obstacle[]): AdoptionPlan | null {
  if (!obstacles.every(({ leavesPlan }) => leavesPlan === true)) return null;
  const toDo = obstacles.map(({ reason, nextStep }) => ({ reason, nextStep }));
  return { ...planOf(ctx, own.systemIdentifier), toDo };
}

interface Obstacle extends Objection {
  /** Whatever a person does about it, the same nodes lead, follow and clone. */
  readonly leavesPlan?: true;
  readonly code: OrderRefusal["code"];
  readonly nodes: readonly NodeId[];
}

function obstacle(code: Obstacle["code"], nodes: readonly NodeId[], reason: string, nextStep: string): Obstacle {
  return { code, nodes, reason, nextStep };
}

/** One refusal that says all: an operator mends everything before the next try. */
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
  return obstacle("stopping", [], `${self} is being stopped`, "ask again once it runs");
}

function nothingHere(primaries: readonly NodeId[]): Obstacle {
  return primaries.length === 0
    ? obstacle(
        "nothing_to_adopt",
        [],
        "no node that is heard holds the Postgres of a primary that Quorate does not know",
        "see quorate status; a stopped standby must be promoted first, by the program that ran it",
      )
    : obstacle("not_here", primaries, `the primary is on ${primaries.join(" and ")}`, `ask ${primaries.join(" or ")}`);
}

/** All that speaks against the adoption now. Nothing was touched yet. */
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

/** A cluster is adopted once, and never beside another one. */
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
    `the cluster exists${known === null ? "" : `, and ${known.leader} leads it`}: it takes in no other data`,
    `if this is the data of ${config.self}, bring back its state directory; else move the data aside, and the node clones`,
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
      `${names} ${silent.length === 1 ? "is" : "are"} not heard: all nodes found a cluster together`,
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
  const reason = `${different.join(" and ") || state.config.self} was started with another policy or other nodes`;
  return [obstacle("not_possible", different, reason, "put the same configuration file on every host and start again")];
}

/** Without enough standbys the leader is not established, and lets no client in, before a clone is done. */
function tooFewCopies({ config }: State, holders: readonly NodeId[]): readonly Obstacle[] {
  const { initial, self } = config;
  if (satisfied(firstRules(initial), self, new Set(holders))) return [];
  const names = `${holders.join(" and ")} alone ${holders.length > 1 ? "have" : "has"}`;
  return [
    obstacle(
      "not_adoptable",
      [],
      `${names} the data: no client could read or write until an empty node has cloned all of it`,
      `make a standby of ${self} on another node first, as pg_basebackup does while clients write; or accept the pause with --wait-for-clones`,
    ),
  ];
}

export const DIVERGED = "has another log than the primary: it was started by itself once, or is ahead";

export function severalPrimaries(primaries: readonly NodeId[]): Obstacle {
  const names = primaries.join(" and ");
  const next = "choose the one whose data is right, and move the data of the others aside: they clone";
  return obstacle("not_adoptable", primaries, `${names} each hold a primary`, next);
}

/** Why the data of another node is no part of the primary's log, as far as both have told. */
function notOfThePrimary(primary: Unadopted, id: NodeId, theirs: Unadopted): readonly Obstacle[] {
  const aside = `move the data of ${id} aside, and it clones`;
  const against = (reason: string, next = aside) => [obstacle("not_adoptable", [id], `${id} ${reason}`, next)];
  if (theirs.systemIdentifier !== primary.systemIdentifier)
    return against(`holds another system (${theirs.systemIdentifier}, not ${primary.systemIdentifier})`);
  if (theirs.primary) return [];
  if (theirs.position.timeline !== primary.position.timeline)
    return against(
      `is on timeline ${theirs.position.timeline}, and the primary on ${primary.position.timeline}`,
      `let ${id} catch up with the primary; if it cannot, ${aside}`,
    );
  const { sample } = theirs;
  if (sample === null)
    return against(
      "has no part of its log that could be compared",
      `let ${id} stream from the primary, then ask again`,
    );
  const seen = primary.compared.find((c) => c.node === id && c.digest === sample.digest);
  switch (seen?.result) {
    case "same":
      return [];
    case "differs":
      return against(DIVERGED);
    case "gone":
      return against(
        "has replayed no part of the log that the primary still has: it is behind, or cannot go on",
        `let ${id} catch up, and ask again some seconds later; if it does not, the log of its Postgres says why`,
      );
    default:
      return against("has not been compared with the primary yet", "ask again in some seconds");
  }
}

function planOf(ctx: StepContext, systemIdentifier: string): AdoptionPlan {
  const state = ctx.state();
  const does = (id: NodeId): AdoptionPlan["nodes"][number]["does"] =>
    id === ctx.self ? "leads" : unadoptedOf(state, id) === null ? "clones" : "follows";
  const nodes = ctx.config.initial.nodes.map(({ id }) => ({ id, does: does(id) }));
  return { leader: ctx.self, systemIdentifier, term: highestTerm(ctx) + 1n, nodes };
}
