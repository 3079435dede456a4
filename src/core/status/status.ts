/** The status that a node publishes: other nodes act on some of it, and people read the rest. */

import { TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import { type ChangeShown, type Enforced, type Findings, NOTHING_FOUND } from "../messages/informational.js";
import type { NodeFacts, NodeStatus } from "../messages/nodes.js";
import type { Trouble, WalDamage } from "../messages/postgres_facts.js";
import type { Unadopted } from "../messages/unadopted.js";
import { enforcementFor } from "../quorum/enforcement.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { sameFields } from "../same_items.js";
import { LEFT } from "../state/durable.js";
import type { Leading } from "../state/leading.js";
import type { OtherName, State } from "../state/state.js";
import { grantOf } from "../term/lease_granted.js";
import { askOf, awaitedMs } from "../term/lease_held.js";
import { isCopied, ONLY_COPY, unawareOfMove } from "../view/copied.js";
import { healthTroubles } from "../view/health.js";
import { suspectedTerm } from "../view/leaders.js";
import { GIVEN_UP_ADVICE, mayCoordinate } from "../view/membership.js";
import { knownQuorumLsn } from "../view/office.js";
import { allSeen, isFresh } from "../view/peers.js";
import { currentPosition, postgresState, settingsShown } from "../view/postgres.js";
import { foundingText, foundsNothing, hasLostItsData, hasLostItsRulesets, hasVote } from "../view/self.js";
import { rulesIgnored } from "./configured.js";

/** The change of the rules under way, as people see it. */
export function changeShown({ change, ruleset }: Leading): ChangeShown | null {
  if (change === null) return null;
  const { stage, request } = change;
  const asked = request.cohort ?? ruleset.cohort;
  return {
    stage,
    number: change.stage === "waiting" ? null : change.number,
    cause: request.cause,
    cohort: asked.map(({ id }) => id),
    waitsFor: change.stage === "waiting" ? change.noted : "",
  };
}

/** `synchronous_standby_names`, as people see it; null while the names in force are not known. */
export function enforcedShown(leading: Leading, self: NodeId): Enforced | null {
  if (leading.syncStandbyNames === "") return null;
  const compiled = enforcementFor(leading.rulesInForce, self, leading.liveIncarnations, leading.counted);
  return { names: leading.syncStandbyNames, exact: compiled.ok && compiled.rule.exact };
}

/** A status depends on its state alone, and a load balancer may ask for the same one hundreds of times. */
const made = new WeakMap<State, NodeStatus>();

/** The status of now: what this node tells the other nodes and people. */
export function statusOf(state: State): NodeStatus {
  const status = made.get(state) ?? makeStatus(state);
  made.set(state, status);
  return status;
}

type Complete = { -readonly [K in keyof NodeStatus]: NodeStatus[K] };

/**
 * What a status always has stands in one literal, and what may be absent is added behind it: so most statuses have the same
 * shape, which makes them quick to make, to read and to compare.
 * @param before the last one: parts that say the same stay the same objects, so that other nodes hear no news in them.
 */
export function makeStatus(state: State, before?: NodeStatus): NodeStatus {
  const { config, durable, volatile } = state;
  const { postgres, leading, following, election } = volatile;
  const role = leading !== null ? "leader" : following !== null ? "follower" : "none";
  const { leaseAsk, leaseGrant, awaitsMs } = leaseParts(state);
  const findings = leading === null ? NOTHING_FOUND : postgres.findings;
  const status: Omit<Complete, keyof Findings> = {
    node: config.self,
    incarnation: durable.incarnation,
    sidecarStart: config.sidecarStart,
    systemIdentifier: durable.systemIdentifier,
    initial: foundingText(state),
    promise: durable.promise.term,
    promises: durable.promises,
    role,
    term: leading?.term ?? following?.term ?? TERM_NONE,
    leader: leading !== null ? config.self : (following?.leader ?? null),
    established: leading?.stage === "established",
    checkpointed: leading?.checkpoint === "done",
    streaming: postgres.streaming,
    position: currentPosition(state),
    rulesets: postgres.rulesets,
    voter: hasVote(state),
    whyNot: whyNot(state),
    postgres: postgresState(state),
    ledUntil: leading === null ? durable.promotionStarted : TERM_NONE,
    fencedUntil: leading === null && postgres.primaryGone ? durable.promotionStarted : TERM_NONE,
    suspects: suspectedTerm(state),
    backWithinMs: volatile.backWithinMs,
    electing: election.stage === "idle" ? TERM_NONE : election.term,
    flushLsn: postgres.flushLsn,
    replayLsn: postgres.replayLsn,
    quorumLsn: leading === null ? null : knownQuorumLsn(leading),
    blocked: volatile.blocked,
    leaseAsk,
    leaseGrant,
    awaitsMs,
    seen: allSeen(state),
    pause: durable.pause,
    change: leading === null ? null : changeShown(leading),
    enforced: leading === null ? null : asBefore(before?.enforced, enforcedShown(leading, config.self)),
    takesAnyName: true,
    takesAnyRules: true,
    knowsGivenUp: true,
    knowsWitnesses: true,
    receiverBusy: postgres.streaming && postgres.receiverBusy,
    facts: asBefore(before?.facts, factsOf(state)),
  };
  const settings = settingsShown(postgres);
  const troubles = troublesOf(state);
  if (leading === null && volatile.leftWhy !== null) status.leftWhy = volatile.leftWhy;
  if (durable.moved !== undefined) status.moved = durable.moved;
  if (settings !== undefined) status.settings = settings;
  if (postgres.unadopted !== null) status.unadopted = postgres.unadopted;
  if (troubles.length > 0) status.troubles = troubles;
  if (config.witness === true) status.witness = { from: postgres.walFrom };
  if (postgres.room !== null) status.room = postgres.room;
  if (postgres.unreached.length > 0) status.unreached = postgres.unreached;
  if (volatile.progress.probes.connect !== null) status.cannotConnect = true;
  if (volatile.progress.probes.flush !== null) status.cannotFlush = true;
  return Object.assign(status, findings);
}

function asBefore<T extends object | null>(before: T | undefined, now: T): T {
  return before != null && now !== null && sameFields(before, now) ? before : now;
}

function factsOf({ config, volatile }: State): NodeFacts {
  const { postgres, phases, rejoin } = volatile;
  return {
    postgresVersion: postgres.settings?.version ?? config.postgresVersion,
    host: config.host,
    postgresPort: config.postgresPort,
    sidecarPid: config.sidecarPid,
    postmasterPid: postgres.postmasterPid,
    dataDir: config.dataDir,
    phases,
    rejoin,
    ...configuredAs(config),
  };
}

/** All of a status that depends on `volatile.lease`. */
export function leaseParts(state: State): Pick<NodeStatus, "leaseAsk" | "leaseGrant" | "awaitsMs"> {
  return { leaseAsk: askOf(state), leaseGrant: grantOf(state), awaitsMs: awaitedMs(state) };
}

type Configured = Pick<NodeFacts, "labels" | "lead" | "priority" | "locale" | "quorateVersion">;

/** The configuration never changes, so this is read from it once. */
const configured = new WeakMap<State["config"], Configured>();

function configuredAs(config: State["config"]): Configured {
  const before = configured.get(config);
  if (before !== undefined) return before;
  const { labels = {}, lead, witness, priority } = config.initial.nodes.find((n) => n.id === config.self) ?? {};
  const facts: { -readonly [K in keyof Configured]: Configured[K] } = {
    labels,
    ...(lead === false || witness === true ? { lead: false as const } : {}),
    ...(priority === undefined ? {} : { priority }),
    ...(config.locale === undefined ? {} : { locale: config.locale }),
  };
  if (config.quorateVersion !== undefined) facts.quorateVersion = config.quorateVersion;
  configured.set(config, facts);
  return facts;
}

function troublesOf(state: State): readonly Trouble[] {
  const own = [...healthTroubles(state), ...rulesIgnored(state)];
  const { troubles } = state.volatile.postgres;
  return own.length === 0 ? troubles : [...own, ...troubles];
}

export const DATA_DIRECTORY_LOST =
  "its data directory is gone: bring it back, or remove its state directory as well, and it joins as a new node";

function whyNot(state: State): string | null {
  if (state.durable.givenUp === true) return `an operator gave it up, so it takes part in nothing: ${GIVEN_UP_ADVICE}`;
  if (state.volatile.postgres.data === "wrong_system_id") return state.volatile.postgres.fault;
  if (state.volatile.postgres.data === "rewind_incomplete") return whyRewindIncomplete(state);
  const { data, unadopted, walDamage } = state.volatile.postgres;
  if (data === "wal_damaged" && walDamage !== null) return whyWalDamaged(state, walDamage);
  if (unadopted !== null) return whyUntouched(unadopted, foundsNothing(state));
  if (hasLostItsData(state)) return DATA_DIRECTORY_LOST;
  if (isCopied(state)) return whyCopied(state);
  if (state.durable.nonVoter)
    return "it was restored from a snapshot, rewound or re-cloned, and may lack what it acknowledged: it votes again once it has caught up with a leader";
  if (hasLostItsRulesets(state))
    return "its table of rulesets was dropped or emptied, so it does not know the rules in force: it votes again once it has received them from a leader";
  return state.volatile.postgres.fault ?? whyEmpty(state);
}

function whyUntouched({ systemIdentifier, position }: Unadopted, exists: boolean): string {
  const next = exists
    ? "the cluster exists, so bring back the state directory that belongs to this data, or move the data aside, and the node clones"
    : "quorate adopt makes it the beginning of this cluster";
  return `it holds a Postgres that its state file does not know (system ${systemIdentifier}, timeline ${position.timeline}), and has not touched it: ${next}`;
}

/** An empty node that knows of an existing cluster waits for a leader to clone from. */
function whyEmpty(state: State): string | null {
  const { postgres, following, leading } = state.volatile;
  const { dataUnder } = state.config;
  const waits = postgres.data === "absent" && postgres.clone === null && following === null && leading === null;
  if (!waits || !foundsNothing(state)) return null;
  if (dataUnder !== undefined) return whyRenamed(state.config.self, dataUnder);
  const told = state.config.initial.founded === true ? "its configuration says (founded: true)" : "it has seen";
  return `it has no data, and ${told} that the cluster exists: it waits for a leader to clone from, and founds nothing`;
}

/** Its folder has both names. */
function whyRenamed(self: NodeId, { cluster, node }: OtherName): string {
  const [what, whose, before] =
    node === self
      ? ["cluster", `cluster ${cluster}`, `\`cluster: ${cluster}\``]
      : ["node", `node ${node}`, `the name ${node}`];
  return `it has no data under this name of the ${what}, and founds nothing: its data is that of ${whose}; next: write ${before} into its file again, or \`founded: false\` if this cluster is new`;
}

function whyRewindIncomplete({ volatile: { postgres, rejoin } }: State): string {
  const [now, percent] = [postgres.op?.what === "rewind", rejoin?.percent ?? 0];
  const what = now ? `its data is being rewound, ${percent} %` : "a rewind of its data was not finished";
  return `${what}: it votes again once it has caught up with a leader`;
}

/** Why a node that runs on a copy of its `data_dir` has no vote, and what helps. */
function whyCopied(state: State): string {
  const { config, durable, volatile } = state;
  const only = `Only if no other copy will ever run: make the file ${config.dataDir}/state/${ONLY_COPY}, and restart the sidecar`;
  if (durable.place === LEFT && durable.moved?.place !== config.place)
    return `it runs on an old copy of its data_dir, and the node has moved: it comes back here once a leader hears only this copy; next: stop this sidecar for good, or the one in the other place. ${only}`;
  if (!mayCoordinate(state, config.self, durable.incarnation))
    return `its data_dir was copied from another place, and it is no member: the members do not remember where it is; next: move its data_dir aside, and it joins as a new node. ${only}`;
  const unaware = unawareOfMove(state);
  const isHeard = (id: NodeId) => isFresh(state, lookUp(volatile.peers, id));
  const silent = unaware.filter((id) => !isHeard(id)).join(" and ");
  const next =
    silent === "" ? "this takes a moment, or the others run an older version of Quorate" : `next: start ${silent}`;
  return `its data_dir was copied from another place, and ${unaware.join(" and ")} could still elect or commit with another copy: it votes once they have heard that it has moved; ${next}. ${only}`;
}

/** What `quorate status` reports for a node with damaged WAL: the error, and what happens or has to be done next. */
function whyWalDamaged({ config: { self }, volatile: { postgres } }: State, damage: WalDamage): string {
  const { clone, clonesFailed, fault } = postgres;
  const what = `damaged WAL: ${damage.detail}`;
  if (clone !== null) return `${what}; re-cloning from ${clone.source}, the old data directory is kept`;
  const failed = fault === null ? what : `${what}; ${fault}`;
  if (damage.obstacle !== null) return `${failed}; ${damage.obstacle}`;
  if (clonesFailed.length > 0)
    return `${failed}; next: fix the cause of the failed clone. If there is no disk space for a second copy, \`sudo quorate reinit ${self}\` on its host removes the damaged data first`;
  return `${failed}; next: keep the data, and bring the other nodes back: ${self} re-clones automatically once a leader has a quorum without it. If the policy has no such quorum, stop its sidecar and run \`quorate give-up ${self}\``;
}
