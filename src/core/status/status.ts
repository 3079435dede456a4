/** Builds the status that a node publishes. Peers act on some fields, and the rest are for display. */

import { suspensionProblems } from "../automation/backoff.js";
import { hintLine, withHint } from "../failure.js";
import { joinMessages } from "../hints.js";
import { formerServerProblems } from "../leader/former_servers.js";
import { lookUp } from "../lookup.js";
import {
  type ChangeSummary,
  type EnforcedSetting,
  type Findings,
  NO_FINDINGS,
  type NodeFacts,
} from "../messages/informational.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Problem, WalDamage } from "../messages/postgres_facts.js";
import type { NodeReasonCode } from "../messages/status_codes.js";
import { RECOVERY_PENDING, STATE_DAMAGED, type UnmanagedPostgres } from "../messages/unmanaged.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { NEW_WARNINGS } from "../releases.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { sameFields } from "../shallow_equal.js";
import { LOCATION_SUPERSEDED } from "../state/durable.js";
import type { Leading } from "../state/leading.js";
import type { OtherName, State } from "../state/state.js";
import { grantOf } from "../term/lease_granted.js";
import { leaseRequestOf, leaseWaitMs } from "../term/lease_held.js";
import { hasLostState } from "../view/adoption.js";
import { applyDelayMsOf, applyDelayProblems } from "../view/apply_delay.js";
import { listenerProblems } from "../view/client_path.js";
import { awaitsCommitGuard } from "../view/commit_guard.js";
import { forkProblems, ownRemoval } from "../view/forks.js";
import { healthProblems } from "../view/health.js";
import { healthCheckProblems } from "../view/health_checks.js";
import { lastCopyProblems } from "../view/last_copy.js";
import { hasActiveLeader, suspectedTerm } from "../view/leaders.js";
import { isSuspended, knownQuorumLsn, rejectsClients } from "../view/leadership.js";
import { lostWalProblem, lostWalProblems } from "../view/lost_wal.js";
import { FORCE_REMOVED_HINT, mayCoordinate, reachableMembers } from "../view/membership.js";
import { isStarved } from "../view/overload.js";
import { allPeerRecords, isFresh, runsBesidePreviousRelease } from "../view/peers.js";
import { currentPosition, pendingSettingsOf, postgresState } from "../view/postgres.js";
import { regionEvidence } from "../view/region_evidence.js";
import { relayStatusOf } from "../view/relays.js";
import { missingConfirmations, ONLY_COPY } from "../view/relocation.js";
import { repairHint } from "../view/repair_hint.js";
import { restoredInPlaceProblems } from "../view/restored_in_place.js";
import { recordProblems } from "../view/ruleset_record.js";
import { bootstrapText, hasVote, isBootstrapDisabled, walEvidence } from "../view/self.js";
import { offersSoleSlots } from "../view/sole_slots.js";
import { describeLostData, type Standing, standingOf } from "../view/standing.js";
import { mayHaveFormerPrimary, supervisedUntil } from "../view/supervision.js";
import { withoutSqlProblems } from "../view/without_sql.js";
import { TERM_NONE } from "../wal/position.js";
import { configDriftProblems } from "./config_drift.js";
import { labelProblems } from "./label_problems.js";

/** The ruleset change in progress, for display. */
export function summarizeChange({ change, ruleset }: Leading): ChangeSummary | null {
  if (change === null) return null;
  const { stage, request } = change;
  const requested = request.targetMembers ?? ruleset.members;
  return {
    stage,
    number: change.stage === "waiting" ? null : change.number,
    cause: request.cause,
    members: requested.map(({ id }) => id),
    waitsFor: change.stage === "waiting" ? change.waitReason : "",
  };
}

/** `synchronous_standby_names` for display; null while the applied setting is unknown. */
export function enforcedSettingOf(leading: Leading, self: NodeId): EnforcedSetting | null {
  if (leading.syncStandbyNames === "") return null;
  const compiled = enforcementFor(leading.effectiveRulesets, self, leading.liveIncarnations, leading.counted);
  return { names: leading.syncStandbyNames, exact: compiled.ok && compiled.rule.exact };
}

/** A status depends only on the state, and a load balancer may request the same one hundreds of times. */
const statusCache = new WeakMap<State, NodeStatus>();

/** The current status of this node. */
export function statusOf(state: State): NodeStatus {
  const status = statusCache.get(state) ?? buildStatus(state);
  statusCache.set(state, status);
  return status;
}

type Complete = { -readonly [K in keyof NodeStatus]: NodeStatus[K] };

/**
 * The required fields are created in one literal and the optional ones are appended. Most statuses then share one V8
 * object shape, which makes them fast to build, read and compare.
 * @param before the previous status. Its unchanged parts are reused, so that they are not treated as changes.
 */
export function buildStatus(state: State, before?: NodeStatus): NodeStatus {
  const { config, durable, volatile } = state;
  const { postgres, leading, following, election } = volatile;
  const role = leading !== null ? "leader" : following !== null ? "follower" : "none";
  const { leaseAsk, leaseGrant, awaitsMs } = leaseParts(state);
  const findings = leading === null ? NO_FINDINGS : postgres.findings;
  const status: Omit<Complete, keyof Findings> = {
    node: config.self,
    incarnation: durable.incarnation,
    sidecarStart: config.sidecarStart,
    systemIdentifier: durable.systemIdentifier,
    initial: bootstrapText(state),
    promise: durable.promise.term,
    promises: durable.promises,
    role,
    term: leading?.term ?? following?.term ?? TERM_NONE,
    leader: leading !== null ? config.self : (following?.leader ?? null),
    established: leading?.stage === "established",
    checkpointed: leading?.checkpoint === "done",
    awaitsCheckpoint: following !== null && postgres.rewindWait?.term === following.term,
    streaming: postgres.streaming,
    position: currentPosition(state),
    rulesets: postgres.rulesets,
    voter: hasVote(state),
    whyNot: nodeReason(state)?.text ?? null,
    postgres: postgresState(state),
    ledUntil: leading === null ? durable.promotionStarted : TERM_NONE,
    fencedUntil: leading === null && postgres.primaryGone ? supervisedUntil(state) : TERM_NONE,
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
    seen: allPeerRecords(state),
    pause: durable.pause,
    change: leading === null ? null : summarizeChange(leading),
    enforced: leading === null ? null : reuseIfUnchanged(before?.enforced, enforcedSettingOf(leading, config.self)),
    restoreTerm: durable.restoreTerm ?? TERM_NONE,
    interlocks: postgres.interlocks,
    receiverBusy: postgres.streaming && (postgres.receiverBusy || isStarved(state, "replication")),
    facts: reuseIfUnchanged(before?.facts, factsOf(state)),
  };
  const settings = pendingSettingsOf(postgres);
  const problems = collectProblems(state);
  if (leading === null && volatile.stepDownReason !== null) status.stepDownReason = volatile.stepDownReason;
  if (durable.moved !== undefined) status.moved = durable.moved;
  const branchPoint = reuseIfUnchanged(before?.branchPoint, ownRemoval(state)?.branchPoint ?? null);
  if (branchPoint !== null) status.branchPoint = branchPoint;
  if (settings !== undefined) status.settings = settings;
  if (postgres.clusterSettings !== null) status.clusterSettings = postgres.clusterSettings;
  if (postgres.unmanaged !== null) status.unmanaged = postgres.unmanaged;
  if (problems.length > 0) status.problems = problems;
  if (config.witness === true) status.witness = { from: postgres.walFrom };
  if (leading !== null && config.hasBackups === true)
    status.archivedLsn = postgres.archived?.timeline === leading.term ? postgres.archived.lsn : 0n;
  if (config.tls === true) status.replicationTls = postgres.tlsOffer;
  if (postgres.durableReads) status.durableReads = true;
  if (postgres.takeover !== null) status.takeover = postgres.takeover.published;
  if (postgres.room !== null) status.room = postgres.room;
  addFaults(status, state);
  return Object.assign(status, findings, relayStatusOf(state), regionEvidence(state), walEvidence(state));
}

function addFaults(status: Omit<Complete, keyof Findings>, state: State): void {
  const { volatile } = state;
  if (mayHaveFormerPrimary(state)) status.copied = true;
  const { clientPaths, unreached } = volatile.postgres;
  if (clientPaths.failed.length + clientPaths.passed.length > 0 || clientPaths.healthChecks !== undefined)
    status.clientPaths = clientPaths;
  if (volatile.automaticActions.records.length > 0) status.actions = volatile.automaticActions.records;
  if (rejectsClients({ volatile })) status.rejectsClients = true;
  if (isSuspended({ volatile })) status.suspended = true;
  if (volatile.work?.published != null) status.work = volatile.work.published;
  if (offersSoleSlots(state)) status.offersSoleSlots = true;
  if (unreached.length > 0) status.unreached = unreached;
  if (volatile.progress.probes.connect !== null) status.cannotConnect = true;
  if (volatile.progress.probes.flush !== null) status.cannotFlush = true;
}

function reuseIfUnchanged<T extends object | null>(before: T | undefined, now: T): T {
  // Either may lack an optional field.
  return before != null && now !== null && sameFields(before, now) && sameFields(now, before) ? before : now;
}

function factsOf(state: State): NodeFacts {
  const { config, volatile } = state;
  const { postgres, phases, rejoin } = volatile;
  const { hbaDigest, identDigest, commitGuard, postmasterPid } = postgres.settings ?? {};
  const facts: { -readonly [K in keyof NodeFacts]: NodeFacts[K] } = {
    postgresVersion: postgres.settings?.version ?? config.postgresVersion,
    host: config.host,
    postgresPort: config.postgresPort,
    sidecarPid: config.sidecarPid,
    postmasterPid: postgres.postmasterPid,
    dataDir: config.dataDir,
    phases,
    rejoin,
    ...configuredFacts(config),
  };
  if (postgres.tail.lastDiverged !== null) facts.divergedWal = postgres.tail.lastDiverged;
  if (hbaDigest !== undefined) facts.hbaDigest = hbaDigest;
  if (identDigest !== undefined) facts.identDigest = identDigest;
  if (commitGuard !== undefined) facts.commitGuard = commitGuard && postmasterPid === postgres.postmasterPid;
  if (config.commitGuard === true) facts.awaitsCommitGuard = awaitsCommitGuard(state);
  const applyDelayMs = applyDelayMsOf(state);
  if (applyDelayMs > 0) facts.applyDelayMs = applyDelayMs;
  return facts;
}

/** The status fields that depend on `volatile.lease`. */
export function leaseParts(state: State): Pick<NodeStatus, "leaseAsk" | "leaseGrant" | "awaitsMs"> {
  return { leaseAsk: leaseRequestOf(state), leaseGrant: grantOf(state), awaitsMs: leaseWaitMs(state) };
}

type Configured = Pick<NodeFacts, "labels" | "lead" | "priority" | "locale" | "quorateVersion" | "http">;

/** Cached, because the configuration never changes. */
const configuredFactsCache = new WeakMap<State["config"], Configured>();

function configuredFacts(config: State["config"]): Configured {
  const before = configuredFactsCache.get(config);
  if (before !== undefined) return before;
  const { labels = {}, lead, witness, priority } = config.initial.nodes.find((n) => n.id === config.self) ?? {};
  const facts: { -readonly [K in keyof Configured]: Configured[K] } = {
    labels,
    ...(lead === false || witness === true ? { lead: false as const } : {}),
    ...(priority === undefined ? {} : { priority }),
    ...(config.locale === undefined ? {} : { locale: config.locale }),
  };
  if (config.quorateVersion !== undefined) facts.quorateVersion = config.quorateVersion;
  if (config.http !== undefined) facts.http = config.http;
  configuredFactsCache.set(config, facts);
  return facts;
}

function collectProblems(state: State): readonly Problem[] {
  const own = [
    ...lastCopyProblems(state),
    ...forkProblems(state),
    ...suspensionProblems(state),
    ...healthProblems(state),
    ...healthCheckProblems(state),
    ...recordProblems(state),
    ...configDriftProblems(state),
    ...labelProblems(state),
    ...applyDelayProblems(state),
    ...restoredInPlaceProblems(state),
    ...lostWalProblems(state),
    ...withoutSqlProblems(state),
    ...listenerProblems(state),
    ...formerServerProblems(state),
    ...(state.volatile.postgres.takeover?.problems ?? []),
  ];
  const { problems } = state.volatile.postgres;
  const all = own.length === 0 ? problems : [...own, ...problems];
  return runsBesidePreviousRelease(state) ? all.filter(({ code }) => !NEW_WARNINGS.has(code)) : all;
}

interface NodeReason {
  readonly code: NodeReasonCode;
  readonly text: string;
}

function reason(code: NodeReasonCode, text: string | null): NodeReason | null {
  return text === null ? null : { code, text };
}

function nodeReason(state: State): NodeReason | null {
  const standing = standingOf(state);
  if (standing === "removed") return describeStanding(state, standing);
  if (state.volatile.postgres.data === "wrong_system_id") return reason("data_lost", state.volatile.postgres.fault);
  if (state.volatile.postgres.data === "rewind_incomplete") return reason("damaged", describeIncompleteRewind(state));
  const [problem] = restoredInPlaceProblems(state);
  if (problem !== undefined) return reason("replaced", withHint(problem.text, problem.next, "open"));
  const { data, unmanaged, walDamage } = state.volatile.postgres;
  if (data === "wal_damaged" && walDamage !== null) return reason("damaged", describeWalDamage(state, walDamage));
  if (unmanaged !== null && hasLostState(state, state.config.self))
    return reason("unmanaged", describeFormerMember(state, unmanaged));
  if (unmanaged !== null && state.config.initial.awaitsAdoption && !isBootstrapDisabled(state))
    return reason("unmanaged", "the data has not been adopted yet");
  if (unmanaged !== null) return reason("unmanaged", describeUnmanaged(state, unmanaged));
  return describeStanding(state, standing);
}

function describeStanding(state: State, standing: Standing): NodeReason | null {
  switch (standing) {
    case "removed":
      return reason(
        "removed",
        withHint(
          "this node, or the leader that it followed, was force-removed. It no longer participates in the cluster",
          `${hasActiveLeader(state) ? "" : "keep this data. Once a leader is reachable, "}${FORCE_REMOVED_HINT}`,
          "open",
        ),
      );
    case "damaged":
    case "data_lost":
    case "position_without_data":
      return reason("data_lost", describeLostData(state.config));
    case "relocating":
      return reason("relocating", describeRelocation(state));
    case "copied":
    case "catching_up":
    case "position_only":
      return reason("catching_up", describeCatchUp(state, standing));
    case "rulesets_unknown":
      return reason(
        "rulesets_unknown",
        state.volatile.postgres.sql !== "accepted"
          ? "PostgreSQL accepts no SQL, and its WAL does not show the rulesets; this node votes again once it streams"
          : "the ruleset table was dropped or emptied, so the rulesets in effect are unknown; this node votes again " +
              "after receiving them from a leader",
      );
    case "voter":
      return reason("fault", state.volatile.postgres.fault) ?? reason("awaits_clone", describeEmpty(state));
  }
}

function describeCatchUp(state: State, standing: Standing): string {
  if (state.durable.lostWal !== undefined) return lostWalProblem(state.durable.lostWal).text;
  return standing === "copied"
    ? "data_dir was copied from another location, and may lack commits that the former server acknowledged; until " +
        "this node has caught up with a leader, an election with it also needs the members that may have them"
    : "this node was restored from a snapshot, rewound or re-cloned, and may lack WAL that it acknowledged; it " +
        "votes again after catching up with a leader";
}

/** Without a leader, `lastCopyProblems` has the hint. */
function describeFormerMember(state: State, { objections }: UnmanagedPostgres): string {
  const cause = objections.find(({ code }) => code === STATE_DAMAGED || code === RECOVERY_PENDING)?.reason;
  const text = `${cause ?? "the data has belonged to a cluster, but is not recorded in the state file"}, so the node neither votes nor starts PostgreSQL`;
  return hasActiveLeader(state) ? withHint(text, repairHint(state), "open") : text;
}

function describeUnmanaged(state: State, { systemIdentifier, position }: UnmanagedPostgres): string {
  const next = isBootstrapDisabled(state)
    ? `the cluster already exists, so check that the correct disk is mounted; if it is, ${repairHint(state)}`
    : "run quorate adopt to bootstrap the cluster from this data";
  return withHint(
    `unmanaged PostgreSQL data (system identifier ${systemIdentifier}, timeline ${position.timeline}) is not ` +
      "recorded in the state file and was left untouched",
    next,
    "open",
  );
}

/** An empty node for which the cluster already exists waits for a leader to clone from. */
function describeEmpty(state: State): string | null {
  const { postgres, following, leading } = state.volatile;
  const { dataUnder, bootstrapRecord } = state.config;
  const waits = postgres.data === "absent" && postgres.clone === null && following === null && leading === null;
  const isRecorded = bootstrapRecord !== undefined && !state.durable.hadData;
  if (!waits || !(isRecorded || isBootstrapDisabled(state))) return null;
  if (dataUnder !== undefined) return describeRenamed(state.config.self, dataUnder);
  const { founded, kubernetes } = state.config.initial;
  const declared = kubernetes === true ? "the cluster is recorded as bootstrapped" : "is configured with founded: true";
  const evidence = founded === true ? declared : "has detected an existing cluster";
  const record = isRecorded ? ` (bootstrap record: ${bootstrapRecord})` : "";
  return `bootstrap skipped: this node has no data and ${evidence}${record}; waiting for a leader to clone from`;
}

/** The path of a node's directory contains both the cluster name and the node name. */
function describeRenamed(self: NodeId, { cluster, node }: OtherName): string {
  const [what, whose, before] =
    node === self
      ? ["cluster", `cluster ${cluster}`, `\`cluster: ${cluster}\``]
      : ["node", `node ${node}`, `the name ${node}`];
  return withHint(
    `bootstrap skipped: this node has data for ${whose}, but the configuration has another ${what} name`,
    `restore ${before} in the configuration file, or set \`founded: false\` if this is a new cluster`,
    "open",
  );
}

function describeIncompleteRewind({ durable, volatile: { postgres, rejoin } }: State): string {
  const [now, percent] = [postgres.op?.what === "rewind", rejoin?.percent ?? 0];
  const what = now ? `rewind in progress (${percent}%)` : "a rewind of the data directory did not finish";
  if (durable.rewindsFrom !== undefined) return `${what}; this node counts in elections, but cannot become leader`;
  return `${what}; this node votes again after catching up with a leader`;
}

/** Why a node that runs on a copy of its `data_dir` has no vote, with a hint. */
function describeRelocation(state: State): string {
  const { config, durable, volatile } = state;
  const withoutLeader = hasActiveLeader(state) ? undefined : repairHint(state);
  if (durable.location === LOCATION_SUPERSEDED && durable.moved?.location !== config.location)
    return withHint(
      "stale data_dir: this node has since started from another location, and returns to this one only when a " +
        "leader can reach no other instance",
      withHint("stop one of the two instances permanently", withoutLeader, "open"),
      "open",
    );
  if (!mayCoordinate(state, config.self, durable.incarnation))
    return withHint(
      "data_dir was copied from another location, and the relocation cannot be recorded because this node is not " +
        "a member",
      repairHint(state),
      "open",
    );
  const unaware = missingConfirmations(state);
  if (unaware.length === 0) return "data_dir was copied from another location, and its rulesets have not been read yet";
  const isReachable = (id: NodeId) => isFresh(state, lookUp(volatile.peers, id));
  const unreachableNodes = unaware.filter((id) => !isReachable(id)).join(" and ");
  const next =
    unreachableNodes === ""
      ? "This should take only a moment"
      : hintLine(
          `start ${unreachableNodes}. If that is impossible, and the former server was stopped for good before it ` +
            `was copied, create the file state/${ONLY_COPY} and restart the sidecar`,
        );
  return (
    `data_dir was copied from another location, and ${unaware.join(" and ")} could still elect or commit with ` +
    `another copy; this node votes after they have recorded the relocation. ${next}${unreachableNodes === "" ? "" : withoutLeader}`
  );
}

/** What `quorate status` reports for a node with damaged WAL: the error, and what happens or has to be done next. */
function describeWalDamage(state: State, damage: WalDamage): string {
  const { clone, clonesFailed, fault } = state.volatile.postgres;
  const what = `damaged WAL: ${damage.detail}`;
  if (clone !== null) return `${what}; re-cloning from ${clone.source}, the old data directory is kept`;
  const failed = joinMessages([what, fault]);
  if (state.config.witness === true && !hasActiveLeader(state))
    return withHint(
      what,
      "keep the files of this witness, which repairs itself from the next leader. Bring the data nodes back " +
        "online; if one is permanently lost, see docs/operations/disaster-recovery.md",
      "open",
    );
  const hasOtherCopy = reachableMembers(state).some(
    ({ voter, witness, systemIdentifier }) => voter && witness === undefined && systemIdentifier !== null,
  );
  if (!hasOtherCopy && !hasActiveLeader(state)) return withHint(failed, repairHint(state), "open");
  if (damage.blocker !== null) return joinMessages([failed, damage.blocker]);
  if (clonesFailed.length > 0 && hasActiveLeader(state))
    return withHint(
      failed,
      `fix the cause of the failed clone. If there is no disk space for a second copy, ${repairHint(state)}`,
      "open",
    );
  const { self } = state.config;
  return withHint(
    failed,
    `keep the data, and bring the other nodes back online: ${self} re-clones automatically once a leader has a ` +
      "quorum without it. If the policy has no such quorum, stop its sidecar and run `quorate force-remove " +
      `${self}\``,
    "open",
  );
}
