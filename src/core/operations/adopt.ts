/**
 * Adopts an existing PostgreSQL installation: its primary becomes the first leader, with all its data
 * (design/bootstrap.md#bootstrap-from-existing-data).
 *
 * All preconditions are checked, and all blockers reported together, before any server is touched. This node then
 * coordinates an ordinary bootstrap election.
 */

import { lookUp } from "../lookup.js";
import type { AdminRefusal, AdoptionPlan, AdoptRequest } from "../messages/admin_requests.js";
import type { Blocked } from "../messages/nodes.js";
import type { AdoptionBlocker, UnmanagedPostgres } from "../messages/unmanaged.js";
import { UNLOGGED } from "../messages/unmanaged.js";
import { buildInitialRuleset } from "../proposal/decide.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { satisfied } from "../quorum/policy.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { BOOTSTRAP_DISABLED, initialRulesetText, memberOf, withoutBootstrapHold } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { AWAITS_ADOPTION, adoptionObjections, unmanagedNodes, unmanagedPostgresOf } from "../view/adoption.js";
import { blockedByMissingGuard } from "../view/commit_guard.js";
import { highestTerm, knownLeader } from "../view/leaders.js";
import { isFresh } from "../view/peers.js";
import { repairHint } from "../view/repair_hint.js";
import { bootstrapText } from "../view/self.js";
import { TERM_NONE } from "../wal/position.js";
import { refuseLeaderTransfer } from "./replies.js";
import { transferInProgress } from "./switchover.js";

export function onAdopt(ctx: StepContext, call: string, request: AdoptRequest): void {
  const { leaderTransfer, stopping } = ctx.volatile;
  if (leaderTransfer?.call === call) return;
  if (leaderTransfer !== null) return refuseLeaderTransfer(ctx, call, transferInProgress(leaderTransfer));
  const blockers = stopping ? [shuttingDown(ctx.self)] : findBlockers(ctx.state(), request);
  const local = ctx.postgres.unmanaged;
  const first = blockers[0];
  if (first !== undefined || local === null) {
    const plan = local !== null && request.dryRun ? planAfterFixes(ctx, local, blockers) : null;
    return refuseLeaderTransfer(ctx, call, combineBlockers(first ?? noLocalPrimary([]), blockers), plan);
  }
  const { systemIdentifier } = local;
  if (request.dryRun) {
    const plan = planOf(ctx, systemIdentifier);
    return ctx.emit({ kind: "answer_handover", call, result: { kind: "planned", plan } });
  }
  ctx.persist({ adopting: { systemIdentifier } });
  ctx.set({
    leaderTransfer: {
      kind: "failover",
      stage: "electing",
      call,
      to: ctx.self,
      from: null,
      term: TERM_NONE,
      polls: 0,
      cause: request.cause,
      sinceMs: ctx.nowMs,
      untilMs: ctx.nowMs + request.deadlineMs,
      waitsFor: "",
    },
  });
  ctx.logEvent(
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
export function findAdoptionBlocker(ctx: StepContext): Blocked | null {
  if (ctx.durable.adopting == null) return null;
  if (ctx.postgres.unmanaged === null) {
    const next = unmanagedNodes(ctx.state());
    if (next.length === 0) return null;
    const names = next.join(" and ");
    const reason = `adoption is in progress, and PostgreSQL on ${names} has not been taken over yet`;
    return { code: "adopting", reason, missing: [], nextStep: `check ${names} in quorate status` };
  }
  const blockers = findBlockers(ctx.state(), { emptyUnlogged: true, waitForClones: true });
  const [first] = blockers;
  return first === undefined ? null : { ...combineBlockers(first, blockers), code: "adopting" };
}

/** The plan that applies once the blockers are fixed; null if fixing them may change a node's role. */
function planAfterFixes(ctx: StepContext, local: UnmanagedPostgres, blockers: readonly Blocker[]): AdoptionPlan | null {
  if (!blockers.every(({ keepsPlan }) => keepsPlan === true)) return null;
  const toDo = blockers.map(({ reason, nextStep }) => ({ reason, nextStep }));
  return { ...planOf(ctx, local.systemIdentifier), toDo };
}

interface Blocker extends AdoptionBlocker {
  /** However this blocker is fixed, the same nodes lead, follow and clone. */
  readonly keepsPlan?: true;
  readonly code: AdminRefusal["code"];
  readonly nodes: readonly NodeId[];
}

function blocker(code: Blocker["code"], nodes: readonly NodeId[], reason: string, nextStep: string): Blocker {
  return { code, nodes, reason, nextStep };
}

/** Combines all blockers into one refusal, so that the operator can fix them all before retrying. */
function combineBlockers(first: Blocker, blockers: readonly Blocker[]): AdminRefusal {
  const each = (of: (o: Blocker) => string) => [...new Set(blockers.map(of))].join("; ");
  return {
    code: first.code,
    reason: each(({ reason }) => reason) || first.reason,
    missing: [...new Set(blockers.flatMap(({ nodes }) => nodes))].sort(),
    nextStep: each(({ nextStep }) => nextStep) || first.nextStep,
  };
}

function shuttingDown(self: NodeId): Blocker {
  return blocker("stopping", [], `${self} is shutting down`, "retry when the sidecar is running");
}

function noLocalPrimary(primaries: readonly NodeId[]): Blocker {
  return primaries.length === 0
    ? blocker(
        "nothing_to_adopt",
        [],
        "no reachable node has an unmanaged PostgreSQL primary",
        "check quorate status; a stopped standby must first be promoted with the tool that managed it",
      )
    : blocker(
        "not_here",
        primaries,
        `the primary is on ${primaries.join(" and ")}`,
        `send the request to ${primaries.join(" or ")}`,
      );
}

/** Everything that currently prevents the adoption. Has no side effects. */
function findBlockers(
  state: State,
  { emptyUnlogged, waitForClones }: Pick<AdoptRequest, "emptyUnlogged" | "waitForClones">,
): readonly Blocker[] {
  const { config, volatile } = state;
  const ids = config.initial.nodes.map(({ id }) => id);
  const nodesWithData = ids.flatMap((id) => {
    const unmanaged = unmanagedPostgresOf(state, id);
    return unmanaged === null ? [] : [{ id, unmanaged }];
  });
  const primaries = nodesWithData.filter(({ unmanaged }) => unmanaged.primary).map(({ id }) => id);
  const local = volatile.postgres.unmanaged;
  const exists = existingCluster(state);
  if (exists !== null) return [exists];
  if (primaries.length === 0 && config.initial.awaitsAdoption === true)
    return [blocker("nothing_to_adopt", [], AWAITS_ADOPTION.reason, AWAITS_ADOPTION.nextStep)];
  if (local?.primary !== true) return [noLocalPrimary(primaries)];
  const others = nodesWithData.filter(({ id }) => id !== config.self);
  return [
    ...unreachableNodes(state, ids),
    ...configurationMismatches(state, ids),
    ...primaryCannotLead(state),
    ...missingGuard(state),
    ...(primaries.length > 1 ? [severalPrimaries(primaries)] : []),
    ...others.flatMap(({ id, unmanaged }) => compareWithPrimary(local, id, unmanaged)),
    ...(waitForClones
      ? []
      : tooFewStandbys(
          state,
          nodesWithData.map(({ id }) => id),
        )),
    ...nodesWithData.flatMap(({ id, unmanaged }) =>
      adoptionObjections(unmanaged)
        .filter(({ code }) => code !== UNLOGGED || !emptyUnlogged)
        .map(({ reason, nextStep }) => ({
          ...blocker("not_adoptable", [id], `${id}: ${reason}`, nextStep),
          keepsPlan: true as const,
        })),
    ),
  ];
}

/** What prevents these nodes from adopting any data. */
export function findClusterBlockers(state: State): readonly AdoptionBlocker[] {
  const ids = state.config.initial.nodes.map(({ id }) => id);
  const exists = existingCluster(state);
  if (exists !== null) return [exists];
  return [...unreachableNodes(state, ids), ...configurationMismatches(state, ids), ...missingGuard(state)];
}

function missingGuard(state: State): readonly Blocker[] {
  const blocked = blockedByMissingGuard(state);
  return blocked === null
    ? []
    : [{ ...blocker("not_adoptable", [], blocked.reason, blocked.nextStep), keepsPlan: true }];
}

/** A cluster is adopted only once, and never beside an existing cluster. */
function existingCluster(state: State): Blocker | null {
  const { config, durable, volatile } = state;
  const known = knownLeader(state);
  const holders = Object.entries(volatile.peers).flatMap(([id, { status }]) =>
    status !== null && status.rulesets.length > 0 ? [id] : [],
  );
  const isBootstrapped = config.initial.founded === true || durable.sawCluster === true;
  if (known === null && holders.length === 0 && !isBootstrapped) return null;
  return blocker(
    "cluster_exists",
    holders,
    `cannot adopt data because the cluster already exists${known === null ? "" : ` (leader: ${known.leader})`}`,
    volatile.postgres.unmanaged === null ? "run quorate status" : repairHint(state),
  );
}

function unreachableNodes(state: State, ids: readonly NodeId[]): readonly Blocker[] {
  const unreachable = ids.filter((id) => id !== state.config.self && !isFresh(state, lookUp(state.volatile.peers, id)));
  if (unreachable.length === 0) return [];
  const names = unreachable.join(" and ");
  return [
    blocker(
      "not_possible",
      unreachable,
      `${names} ${unreachable.length === 1 ? "is" : "are"} unreachable, and bootstrap requires all nodes`,
      `start ${names}`,
    ),
  ];
}

function bootstrapDisabled({ config: { initial } }: State, ids: readonly NodeId[]): Blocker {
  return blocker(
    "not_possible",
    ids,
    `bootstrap is disabled on ${ids.join(" and ")}, by the configuration or by the data of an earlier cluster`,
    initial.kubernetes === true
      ? "adopt the data in a new Helm release"
      : "only if that cluster is permanently stopped: remove `founded: true` or move its data_dir aside and keep it, then " +
          "restart the sidecars",
  );
}

function configurationMismatches(state: State, ids: readonly NodeId[]): readonly Blocker[] {
  const local = withoutBootstrapHold(bootstrapText(state));
  const disabled = ids.filter(
    (id) =>
      (id === state.config.self ? local : lookUp(state.volatile.peers, id)?.status?.initial) === BOOTSTRAP_DISABLED,
  );
  if (disabled.length > 0) return [bootstrapDisabled(state, disabled)];
  const different = ids.filter((id) => {
    const status = lookUp(state.volatile.peers, id)?.status;
    return status != null && withoutBootstrapHold(status.initial) !== local;
  });
  if (different.length === 0 && local === initialRulesetText(state.config.initial)) return [];
  const reason = `the policy or node list differs on ${different.join(" and ") || state.config.self}`;
  return [
    blocker(
      "not_possible",
      different,
      reason,
      state.config.initial.kubernetes === true
        ? "wait until all pods have the current ConfigMap"
        : "install the same configuration file on every host and restart the sidecars",
    ),
  ];
}

/** Only the primary has all WAL once it is stopped, so no other node could lead in its place. */
export function primaryCannotLead({ config: { initial, self } }: State): readonly Blocker[] {
  const ruleset = buildInitialRuleset(initial);
  if (memberOf(ruleset, self)?.eligible === true && enforcementFor([ruleset], self).ok) return [];
  const reason = `the primary is on ${self}, which the configuration or the policy does not allow to lead`;
  return [blocker("not_adoptable", [self], reason, `let ${self} lead for the adoption, and change that afterwards`)];
}

/** Without enough standbys, the leader is not established and rejects clients until a clone has finished. */
function tooFewStandbys({ config }: State, holders: readonly NodeId[]): readonly Blocker[] {
  const { initial, self } = config;
  if (satisfied(buildInitialRuleset(initial), self, new Set(holders))) return [];
  const names = `only ${holders.join(" and ")} ${holders.length > 1 ? "have" : "has"}`;
  return [
    blocker(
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

export function severalPrimaries(primaries: readonly NodeId[]): Blocker {
  const names = primaries.join(" and ");
  const next =
    "choose the node with the correct data, then move the data of the others aside and keep it; they are cloned";
  return blocker("not_adoptable", primaries, `found more than one primary, on ${names}`, next);
}

/** Why another node's WAL is not part of the primary's, based on what both have reported. */
function compareWithPrimary(primary: UnmanagedPostgres, id: NodeId, standby: UnmanagedPostgres): readonly Blocker[] {
  const aside = `move the data of ${id} aside and keep it; the node is then cloned`;
  const blockedBy = (reason: string, next = aside) => [blocker("not_adoptable", [id], `${id} ${reason}`, next)];
  if (standby.systemIdentifier !== primary.systemIdentifier)
    return blockedBy(
      `has a different system identifier (${standby.systemIdentifier}, expected ${primary.systemIdentifier})`,
    );
  if (standby.primary) return [];
  if (standby.position.timeline !== primary.position.timeline)
    return blockedBy(
      `is on timeline ${standby.position.timeline}, but the primary is on timeline ${primary.position.timeline}`,
      `let ${id} catch up with the primary; if it cannot, ${aside}`,
    );
  const { sample } = standby;
  if (sample === null)
    return blockedBy(
      "has no WAL that can be compared with the primary's",
      `let ${id} stream from the primary, then retry`,
    );
  const comparison = primary.compared.find((c) => c.node === id && c.digest === sample.digest);
  switch (comparison?.result) {
    case "same":
      return [];
    case "differs":
      return blockedBy(DIVERGED);
    case "gone":
      return blockedBy(
        "has not replayed any WAL that the primary still has: it is lagging, or its replication is stuck",
        `let ${id} catch up and retry after a few seconds; if it does not catch up, check its PostgreSQL log`,
      );
    default:
      return blockedBy("has not been compared with the primary yet", "retry in a few seconds");
  }
}

function planOf(ctx: StepContext, systemIdentifier: string): AdoptionPlan {
  const state = ctx.state();
  const does = (id: NodeId): AdoptionPlan["nodes"][number]["does"] =>
    id === ctx.self ? "leads" : unmanagedPostgresOf(state, id) === null ? "clones" : "follows";
  const nodes = ctx.config.initial.nodes.map(({ id }) => ({ id, does: does(id) }));
  return { leader: ctx.self, systemIdentifier, term: highestTerm(ctx) + 1n, nodes };
}
