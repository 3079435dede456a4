/** Codecs for the informational parts of a node's status. */

import type {
  ChangeSummary,
  ElectionPhases,
  EnforcedSetting,
  HttpAddress,
  NodeFacts,
} from "../../core/messages/informational.js";
import type { NodeStatus } from "../../core/messages/nodes.js";
import type { Problem, RejoinFacts, RejoinWork } from "../../core/messages/postgres_facts.js";
import type { ReceivedCode } from "../../core/messages/status_codes.js";
import type { UnmanagedPostgres } from "../../core/messages/unmanaged.js";
import type { DivergedWal } from "../../core/messages/wal_tail.js";
import * as pb from "../gen/quorate/v1/cluster.js";
import {
  bytes,
  checked,
  count,
  enumOf,
  flag,
  lsn,
  ms,
  name,
  nodeId,
  percentage,
  position,
  statusCode,
  systemIdentifier,
  term,
  text,
  token,
  word,
  wordOf,
} from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { labels, rulesetNumber } from "./rulesets.js";
import { type Field, firstOf, type Kind, listOf, message, named, orAbsent, orEmpty, orNull } from "./table.js";

const phases = message<ElectionPhases, pb.ElectionPhases>({
  term,
  startedUnixMs: ms,
  detectMs: ms,
  recruitMs: ms,
  promoteMs: ms,
  establishMs: ms,
});

const work = message<RejoinWork, pb.RejoinWork>({
  source: nodeId,
  attempt: count,
  reason: text,
  phase: enumOf(pb.CopyPhase),
  bytes: orNull(bytes),
  totalBytes: orNull(bytes),
  bytesPerS: orNull(bytes),
  leftMs: orNull(ms),
  origin: orAbsent(text),
});

const rejoin = message<RejoinFacts, pb.RejoinFacts>({
  term,
  method: enumOf(pb.RejoinMethod),
  ms,
  percent: orNull(percentage),
  work: orNull(work),
});

const port = checked(count, (value) => (value <= 65_535 ? undefined : `is not a valid port: ${value}`));

const neverLeads: Kind<false | undefined, boolean> = {
  write: (lead) => lead === false,
  read: (never) => (never ? false : undefined),
};

export const facts = message<NodeFacts, pb.NodeFacts>({
  postgresVersion: orNull(name),
  host: name,
  postgresPort: port,
  labels,
  sidecarPid: count,
  postmasterPid: orNull(count),
  dataDir: text,
  phases: orNull(phases),
  rejoin: orNull(rejoin),
  divergedWal: orAbsent(message<DivergedWal, pb.DivergedWal>({ end: position, code: name, detail: text })),
  lead: named("neverLeads", neverLeads),
  priority: orAbsent(count),
  locale: orAbsent(name),
  quorateVersion: orAbsent(name),
  hbaDigest: orAbsent(name),
  identDigest: orAbsent(name),
  applyDelayMs: orAbsent(count),
  commitGuard: orAbsent(flag),
  awaitsCommitGuard: orAbsent(flag),
  http: orAbsent(message<HttpAddress, pb.HttpAddress>({ host: orNull(name), port: orNull(port), isHttps: flag })),
});

export const change = message<ChangeSummary, pb.ChangeShown>({
  stage: word,
  number: orNull(rulesetNumber),
  cause: text,
  members: named("cohort", listOf(nodeId, WIRE_LIMITS.members)),
  waitsFor: text,
});

export const enforced = message<EnforcedSetting, pb.Enforced>({ names: text, exact: flag });

type Settings = NonNullable<NodeStatus["settings"]>;

const pending = message<Settings["pending"][number], pb.PendingSetting>({ name: word, from: text, to: text });

const held = message<Settings["held"][number], pb.HeldSetting>({ name: word, wanted: text, runs: text, why: text });

const settingLists = message<Settings, pb.NodeStatus>({
  pending: named("pendingSettings", firstOf(pending, WIRE_LIMITS.settings)),
  held: named("heldSettings", firstOf(held, WIRE_LIMITS.settings)),
});

/** Undefined in the core if both lists are empty. */
export const settings: Field<Settings | undefined, pb.NodeStatus> = {
  set: (wire, value = { pending: [], held: [] }) => void Object.assign(wire, settingLists.write(value)),
  get: (wire) => (wire.pendingSettings.length + wire.heldSettings.length === 0 ? undefined : settingLists.read(wire)),
};

const sample = message<NonNullable<UnmanagedPostgres["sample"]>, pb.WalSample>({
  timeline: term,
  from: lsn,
  to: lsn,
  digest: token,
  parts: orEmpty(listOf(token, WIRE_LIMITS.members)),
});

const compared = message<UnmanagedPostgres["compared"][number], pb.WalCompared>({
  node: nodeId,
  digest: token,
  result: wordOf({ same: true, differs: true, gone: true }, "has an unknown value"),
});

const objection = message<UnmanagedPostgres["objections"][number], pb.AdoptionObjection>({
  code: word,
  reason: text,
  nextStep: text,
});

export const unmanaged = message<UnmanagedPostgres, pb.Unadopted>({
  systemIdentifier,
  running: flag,
  primary: flag,
  position,
  highestTimeline: term,
  sample: orNull(sample),
  compared: listOf(compared, WIRE_LIMITS.members),
  objections: firstOf(objection, WIRE_LIMITS.problems),
});

export function problems<Code extends string>() {
  const problem = message<Problem<Code | ReceivedCode>, pb.Trouble>({ code: statusCode<Code>(word), text, next: text });
  return orEmpty(firstOf(problem, WIRE_LIMITS.problems));
}
