/** Codec for a node's status. */

import type { ActionRecord } from "../../core/messages/automatic_actions.js";
import type { SettingsStamp, SettingsStatus } from "../../core/messages/cluster_settings.js";
import type { Interlocks } from "../../core/messages/interlocks.js";
import { type Blocked, NEVER_PAUSED, type NodeStatus, type Pause, type WitnessWal } from "../../core/messages/nodes.js";
import type { DiskSpace } from "../../core/messages/postgres_facts.js";
import type { ClientPaths, HealthChecks, PathFault } from "../../core/messages/probes.js";
import type { RelayAssignment } from "../../core/messages/relays.js";
import type { ProblemCode } from "../../core/messages/status_codes.js";
import type { Takeover, TakeoverRisk } from "../../core/messages/takeover.js";
import type { WorkStatus } from "../../core/messages/work.js";
import { isPortableName } from "../../core/ruleset/node_names.js";
import { TERM_NONE } from "../../core/wal/position.js";
import * as pb from "../gen/quorate/v1/cluster.js";
import { change, enforced, facts, problems, settings, unmanaged } from "./facts.js";
import {
  bytes,
  checked,
  count,
  enumOf,
  exact,
  flag,
  large,
  lsn,
  ms,
  name,
  nodeId,
  position,
  statusCode,
  systemIdentifier,
  term,
  text,
  token,
  trueOrAbsent,
  word,
} from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { allSeen, leaseAsk, leaseGrant, missingNodes, move, promises } from "./promises.js";
import { history, records } from "./rulesets.js";
import { arranged, firstOf, type Kind, listOf, message, named, orAbsent, orElse, orEmpty, orNull } from "./table.js";

const blocked = message<Blocked, pb.Blocked>({
  code: statusCode(name),
  reason: text,
  missing: missingNodes,
  nextStep: text,
});

const diskSpace = message<DiskSpace, pb.Room>({ freeBytes: bytes, lacking: flag });

const clusterSettings = message<SettingsStatus, pb.SettingsStatus>({
  decided: orNull(message<SettingsStamp, pb.SettingsStamp>({ term: count, version: count, unconfirmed: flag })),
  applied: count,
});

const interlocks = message<Interlocks, pb.Interlocks>({
  keepsPreviousData: orAbsent(flag),
  isDataSuspect: orAbsent(flag),
  isMigrating: orAbsent(flag),
});

const relayAssignment = message<RelayAssignment, pb.RelayAssignment>({ node: nodeId, relay: nodeId });

const pathFailure = message<PathFault, pb.ClientPathFailure>({
  node: nodeId,
  error: text,
  failsLogin: flag,
  isPartial: trueOrAbsent,
  isDiskFault: trueOrAbsent,
});

const actionRecord = message<ActionRecord, pb.ActionRecord>({
  fault: name,
  node: orNull(nodeId),
  count,
  version: count,
});

const healthChecks = message<HealthChecks, pb.HealthChecks>({
  failed: listOf(nodeId, WIRE_LIMITS.members),
  passed: listOf(nodeId, WIRE_LIMITS.members),
  error: text,
});

const clientPaths = message<ClientPaths, pb.ClientPaths>({
  failed: listOf(pathFailure, WIRE_LIMITS.members),
  passed: listOf(nodeId, WIRE_LIMITS.members),
  healthChecks: orAbsent(healthChecks),
});

const takeover = message<Takeover, pb.Takeover>({
  risks: firstOf(
    message<TakeoverRisk, pb.TakeoverRisk>({
      code: statusCode(name),
      subject: text,
      isShared: trueOrAbsent,
      blocksDatabase: trueOrAbsent,
      blocksElection: trueOrAbsent,
    }),
    WIRE_LIMITS.takeoverSubjects,
  ),
  collations: firstOf(text, WIRE_LIMITS.takeoverSubjects),
  isComplete: flag,
  awaitsCollationCheck: trueOrAbsent,
});

const tlsOffer = enumOf(pb.TlsOffer);

const changeCount = checked(large, (value) =>
  value <= BigInt(Number.MAX_SAFE_INTEGER) ? undefined : `is out of range: ${value}`,
);

/** Empty before the first pause or resume request. */
const nodeIdOrEmpty: Kind<string> = { ...nodeId, read: (wire) => (wire === "" ? "" : nodeId.read(wire)) };

/** The name of the node that received the request goes into `more_by` if it is not portable, as in 0.8.0. */
export const pause = arranged(
  message<pb.Pause, pb.Pause>({ paused: flag, number: changeCount, by: nodeIdOrEmpty, moreBy: nodeIdOrEmpty }),
  ({ paused, number, by }: Pause) => {
    const plain = by === "" || isPortableName(by);
    return { paused, number: BigInt(number), by: plain ? by : "", moreBy: plain ? "" : by };
  },
  ({ paused, number, by, moreBy }) => ({ paused, number: Number(number), by: by === "" ? moreBy : by }),
);

/** The status of an unsupported release can be read too, so that its version is reported. */
const statusFields = message<NodeStatus, pb.NodeStatus>({
  node: nodeId,
  incarnation: token,
  sidecarStart: named("boot", token),
  systemIdentifier: orNull(systemIdentifier),
  initial: exact(WIRE_LIMITS.initialChars),
  promise: term,
  role: enumOf(pb.Role),
  term,
  leader: orNull(nodeId),
  established: flag,
  streaming: flag,
  position,
  rulesets: records,
  history: orAbsent(history),
  rewindsFrom: orAbsent(position),
  conditionalVote: trueOrAbsent,
  committed: orAbsent(position),
  discardedTerm: orAbsent(term),
  voter: flag,
  whyNot: orNull(text),
  postgres: enumOf(pb.PostgresState),
  suspects: term,
  electing: term,
  flushLsn: orNull(lsn),
  replayLsn: orNull(lsn),
  quorumLsn: orNull(lsn),
  archivedLsn: orAbsent(lsn),
  blocked: orNull(blocked),
  facts,
  ledUntil: term,
  fencedUntil: term,
  leaseAsk: orNull(leaseAsk),
  leaseGrant: orNull(leaseGrant),
  promises,
  seen: allSeen,
  backWithinMs: named("awayMs", ms),
  pause: orElse(pause, NEVER_PAUSED),
  awaitsMs: ms,
  change: orNull(change),
  enforced: orNull(enforced),
  checkpointed: flag,
  awaitsCheckpoint: orElse(flag, false),
  settings,
  problems: named("troubles", problems<ProblemCode>()),
  interlocks: orElse(interlocks, {}),
  unloggedTables: count,
  takeover: orAbsent(takeover),
  room: orAbsent(diskSpace),
  clientPaths: orAbsent(clientPaths),
  actions: orEmpty(listOf(actionRecord, WIRE_LIMITS.actionRecords)),
  unreached: orEmpty(listOf(nodeId, WIRE_LIMITS.members)),
  moved: orAbsent(move),
  stepDownReason: named("leftWhy", orAbsent(text)),
  upstream: orAbsent(nodeId),
  relays: orEmpty(listOf(relayAssignment, WIRE_LIMITS.members)),
  relaying: orEmpty(listOf(nodeId, WIRE_LIMITS.members)),
  canRelay: trueOrAbsent,
  acceptsRelay: trueOrAbsent,
  restarted: trueOrAbsent,
  removes: orEmpty(listOf(nodeId, WIRE_LIMITS.members)),
  restoreTerm: orElse(term, TERM_NONE),
  branchPoint: orAbsent(position),
  witness: orAbsent(message<WitnessWal, pb.WitnessLog>({ from: orNull(lsn) })),
  clusterSettings: orAbsent(clusterSettings),
  receiverBusy: trueOrAbsent,
  cannotConnect: trueOrAbsent,
  cannotFlush: trueOrAbsent,
  rejectsClients: trueOrAbsent,
  suspended: trueOrAbsent,
  copied: trueOrAbsent,
  work: orAbsent(message<WorkStatus, pb.Work>({ step: word, ageMs: ms, stalled: flag })),
  durableReads: trueOrAbsent,
  offersSoleSlots: trueOrAbsent,
  unmanaged: named("unadopted", orAbsent(unmanaged)),
  replicationTls: orAbsent(tlsOffer),
});

/** Without these, 0.8.0 takes the sender for an older sidecar, and refuses forced removals and some ruleset changes. */
const CAPABILITIES = {
  takesAnyName: true,
  takesAnyRules: true,
  knowsGivenUp: true,
  knowsWitnesses: true,
  lowersParameters: true,
  knowsRegions: true,
} satisfies Partial<pb.NodeStatus>;

export const status: typeof statusFields = {
  write: (value) => Object.assign(statusFields.write(value), CAPABILITIES),
  read: statusFields.read,
};
