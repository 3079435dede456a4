/** Classifies status changes by urgency: published immediately, after a short delay, or with the next heartbeat. */

import { type Findings, NO_FINDINGS } from "../messages/informational.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { UnmanagedPostgres } from "../messages/unmanaged.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { hasRegions } from "../ruleset/regions.js";
import { bootstrapHoldOf } from "../ruleset/ruleset.js";

/**
 * Extracts the values of a status field that are compared with the last published status. A field without extractors
 * never triggers a publication.
 */
interface FieldComparison<T> {
  /** Other nodes act on this value. */
  readonly acted?: (value: T, status: NodeStatus) => unknown;
  /** This value is for display only. */
  readonly shown?: (value: T) => unknown;
  /** This value changes with every commit. */
  readonly paced?: (value: T) => unknown;
}

type Urgency = keyof FieldComparison<unknown>;

const identity = (value: unknown): unknown => value;
const IMMEDIATE = { acted: identity };
const DELAYED = { shown: identity };
const WITH_HEARTBEAT = { paced: identity };
const NOT_COMPARED = {};

const FIELDS: { readonly [K in Exclude<keyof NodeStatus, keyof Findings>]-?: FieldComparison<NodeStatus[K]> } = {
  node: NOT_COMPARED,
  incarnation: IMMEDIATE,
  sidecarStart: NOT_COMPARED,
  systemIdentifier: IMMEDIATE,
  initial: { acted: bootstrapHoldOf },
  promise: DELAYED,
  promises: NOT_COMPARED,
  role: { acted: (role) => role === "leader", shown: identity },
  term: { acted: (term, { role }) => (role === "leader" ? term : 0), shown: identity },
  leader: DELAYED,
  established: IMMEDIATE,
  checkpointed: IMMEDIATE,
  awaitsCheckpoint: IMMEDIATE,
  streaming: IMMEDIATE,
  upstream: DELAYED,
  relays: { acted: textOf(({ node, relay }) => `${node} ${relay}`) },
  relaying: IMMEDIATE,
  canRelay: DELAYED,
  acceptsRelay: DELAYED,
  position: { paced: ({ lsn }) => lsn },
  rulesets: { shown: ({ length }) => length },
  voter: IMMEDIATE,
  conditionalVote: IMMEDIATE,
  committed: NOT_COMPARED,
  discardedTerm: NOT_COMPARED,
  rewindsFrom: { acted: (position) => position?.lsn },
  history: { paced: (history) => history?.timeline },
  whyNot: DELAYED,
  postgres: DELAYED,
  ledUntil: IMMEDIATE,
  stepDownReason: NOT_COMPARED,
  fencedUntil: IMMEDIATE,
  suspects: IMMEDIATE,
  backWithinMs: IMMEDIATE,
  electing: IMMEDIATE,
  flushLsn: WITH_HEARTBEAT,
  replayLsn: WITH_HEARTBEAT,
  quorumLsn: WITH_HEARTBEAT,
  archivedLsn: WITH_HEARTBEAT,
  blocked: { shown: (blocked) => blocked && `${blocked.code} ${blocked.missing.join("+")}` },
  leaseAsk: { acted: (ask) => ask?.stampMs },
  leaseGrant: { acted: (grant) => grant && `${grant.term} ${grant.stampMs} ${grant.leaseMs}` },
  awaitsMs: IMMEDIATE,
  pause: { acted: ({ number }) => number },
  seen: {
    shown: textOf(({ node, term, sidecarStart, end }) => `${node} ${term} ${sidecarStart} ${end?.lsn}`),
    acted: (seen) => seen.flatMap(({ moved }) => (moved === undefined ? [] : [`${moved.number} ${moved.location}`])),
  },
  moved: { acted: (moved) => moved && `${moved.number} ${moved.location}` },
  change: { shown: (change) => change && `${change.stage} ${change.waitsFor}` },
  enforced: { shown: (enforced) => enforced?.names },
  settings: {
    shown: (settings) =>
      settings && [
        ...settings.pending.map(({ name, from, to }) => `${name} ${from} ${to}`),
        ...settings.held.map(({ name, wanted }) => `${name} ${wanted}`),
      ],
  },
  clusterSettings: { shown: (status) => status && JSON.stringify(status) },
  restoreTerm: IMMEDIATE,
  branchPoint: { shown: (position) => position?.lsn },
  restarted: {
    acted: (restarted, { rulesets }) => restarted === true && hasRegions(effectiveRulesetsOf(rulesets)?.all),
  },
  removes: IMMEDIATE,
  witness: { shown: (witness) => witness?.from },
  unmanaged: { acted: (unmanaged) => unmanaged && unmanagedKey(unmanaged), paced: (seen) => seen?.position.lsn },
  problems: { shown: textOf(({ text }) => text) },
  interlocks: { shown: (facts) => JSON.stringify(facts) },
  offersSoleSlots: { acted: (offers) => offers },
  takeover: { acted: (takeover) => takeover && JSON.stringify(takeover) },
  room: { acted: (room) => room?.lacking, shown: (room) => room?.freeBytes },
  unreached: { acted: (unreached) => unreached?.join("+") },
  clientPaths: { acted: (paths) => paths && JSON.stringify(paths) },
  actions: { acted: textOf(({ fault, node, count, version }) => `${fault} ${node} ${count} ${version}`) },
  // Under load this changes with every poll, and the next heartbeat is soon enough.
  receiverBusy: NOT_COMPARED,
  durableReads: WITH_HEARTBEAT,
  cannotConnect: IMMEDIATE,
  cannotFlush: IMMEDIATE,
  // Followers read it only with a lease request, which is published anyway.
  rejectsClients: NOT_COMPARED,
  suspended: IMMEDIATE,
  copied: IMMEDIATE,
  work: { shown: (work) => work && `${work.step} ${work.ageMs} ${work.stalled}` },
  replicationTls: IMMEDIATE,
  facts: {
    acted: ({ awaitsCommitGuard }) => awaitsCommitGuard,
    shown: ({ postmasterPid, hbaDigest, identDigest, applyDelayMs, commitGuard, phases, rejoin, divergedWal }) => [
      ...[postmasterPid, hbaDigest, identDigest, applyDelayMs, phases?.term, phases?.recruitMs, phases?.establishMs],
      ...[rejoin?.term, rejoin?.percent, rejoin?.work?.phase, rejoin?.work?.bytes, commitGuard, divergedWal?.end.lsn],
    ],
  },
};

function textOf<T>(text: (item: T) => string): (items: readonly T[] | undefined) => unknown {
  return (items) => items?.map(text);
}

/** Everything except the position, which changes with every commit. */
function unmanagedKey({
  systemIdentifier,
  running,
  primary,
  sample,
  compared,
  objections,
}: UnmanagedPostgres): unknown[] {
  return [
    ...[systemIdentifier, running, primary, sample?.digest],
    ...compared.map(({ node, digest, result }) => `${node} ${digest} ${result}`),
    ...objections.map(({ reason }) => reason),
  ];
}

/** Whether two statuses differ, for each level of urgency. */
export type StatusDiff = { readonly [K in Urgency]: boolean };

const COMPARED_FIELDS: readonly (readonly [keyof NodeStatus, FieldComparison<never>])[] = [
  ...(Object.entries<FieldComparison<never>>(FIELDS) as [keyof NodeStatus, FieldComparison<never>][]).filter(
    ([, part]) => part !== NOT_COMPARED,
  ),
  ...Object.keys(NO_FINDINGS).map((key) => [key as keyof Findings, DELAYED] as const),
];

export function diffStatus(previous: NodeStatus, current: NodeStatus): StatusDiff {
  let acted = false;
  let shown = false;
  let paced = false;
  if (previous !== current)
    for (const [key, part] of COMPARED_FIELDS) {
      // Most fields are identical, and need no further comparison.
      if (previous[key] === current[key]) continue;
      acted ||= differs(part.acted, key, previous, current);
      shown ||= differs(part.shown, key, previous, current);
      paced ||= differs(part.paced, key, previous, current);
    }
  return { acted, shown, paced };
}

function differs(
  part: FieldComparison<never>[Urgency],
  key: keyof NodeStatus,
  previous: NodeStatus,
  current: NodeStatus,
): boolean {
  if (part === undefined) return false;
  const before = part(previous[key] as never, previous);
  const now = part(current[key] as never, current);
  // Strings and numbers are compared directly. Arrays and optional values are compared as text.
  if (before === now) return false;
  const type = typeof now;
  if (typeof before === type && type !== "object") return true;
  return [before].join() !== [now].join();
}
