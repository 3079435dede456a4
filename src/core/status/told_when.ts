/** Classifies status changes by urgency: published immediately, after a short delay, or with the next heartbeat. */

import { type Findings, NOTHING_FOUND } from "../messages/informational.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Unadopted } from "../messages/unadopted.js";

/**
 * Extracts the values of a status field that are compared with the last published status. A field without extractors
 * never triggers a publication.
 */
interface Compared<T> {
  /** Other nodes act on this value. */
  readonly acted?: (value: T, status: NodeStatus) => unknown;
  /** This value is for display only. */
  readonly shown?: (value: T) => unknown;
  /** This value changes with every commit. */
  readonly paced?: (value: T) => unknown;
}

type When = keyof Compared<unknown>;

const itself = (value: unknown): unknown => value;
const ACTED = { acted: itself };
const SHOWN = { shown: itself };
const PACED = { paced: itself };
const GOES_ALONG = {};

const PARTS: { readonly [K in Exclude<keyof NodeStatus, keyof Findings>]-?: Compared<NodeStatus[K]> } = {
  node: GOES_ALONG,
  incarnation: ACTED,
  sidecarStart: GOES_ALONG,
  systemIdentifier: ACTED,
  initial: GOES_ALONG,
  promise: SHOWN,
  promises: GOES_ALONG,
  role: { acted: (role) => role === "leader", shown: itself },
  term: { acted: (term, { role }) => (role === "leader" ? term : 0), shown: itself },
  leader: SHOWN,
  established: ACTED,
  checkpointed: ACTED,
  streaming: ACTED,
  position: { paced: ({ lsn }) => lsn },
  rulesets: { shown: ({ length }) => length },
  voter: ACTED,
  whyNot: SHOWN,
  postgres: SHOWN,
  ledUntil: ACTED,
  leftWhy: GOES_ALONG,
  fencedUntil: ACTED,
  suspects: ACTED,
  backWithinMs: ACTED,
  electing: ACTED,
  flushLsn: PACED,
  replayLsn: PACED,
  quorumLsn: PACED,
  blocked: { shown: (blocked) => blocked && `${blocked.code} ${blocked.missing.join("+")}` },
  leaseAsk: { acted: (ask) => ask?.stampMs },
  leaseGrant: { acted: (grant) => grant && `${grant.term} ${grant.stampMs} ${grant.leaseMs}` },
  awaitsMs: ACTED,
  pause: { acted: ({ number }) => number },
  seen: {
    shown: textOf(({ node, term, sidecarStart, end }) => `${node} ${term} ${sidecarStart} ${end?.lsn}`),
    acted: (seen) => seen.flatMap(({ moved }) => (moved === undefined ? [] : [`${moved.number} ${moved.place}`])),
  },
  moved: { acted: (moved) => moved && `${moved.number} ${moved.place}` },
  change: { shown: (change) => change && `${change.stage} ${change.waitsFor}` },
  enforced: { shown: (enforced) => enforced?.names },
  settings: {
    shown: (settings) =>
      settings && [
        ...settings.pending.map(({ name, from, to }) => `${name} ${from} ${to}`),
        ...settings.held.map(({ name, wanted }) => `${name} ${wanted}`),
      ],
  },
  takesAnyName: GOES_ALONG,
  takesAnyRules: GOES_ALONG,
  knowsGivenUp: GOES_ALONG,
  knowsWitnesses: GOES_ALONG,
  witness: { shown: (witness) => witness?.from },
  unadopted: { acted: (unadopted) => unadopted && unadoptedText(unadopted), paced: (seen) => seen?.position.lsn },
  troubles: { shown: textOf(({ text }) => text) },
  room: { acted: (room) => room?.lacking, shown: (room) => room?.freeBytes },
  unreached: { acted: (unreached) => unreached?.join("+") },
  // Under load this changes with every poll, and the next heartbeat is soon enough.
  receiverBusy: GOES_ALONG,
  cannotConnect: ACTED,
  cannotFlush: ACTED,
  facts: {
    shown: ({ postmasterPid, phases, rejoin }) => [
      ...[postmasterPid, phases?.term, phases?.recruitMs, phases?.establishMs],
      ...[rejoin?.term, rejoin?.percent, rejoin?.work?.phase, rejoin?.work?.bytes],
    ],
  },
};

function textOf<T>(text: (item: T) => string): (items: readonly T[] | undefined) => unknown {
  return (items) => items?.map(text);
}

/** Everything except the position, which changes with every commit. */
function unadoptedText({ systemIdentifier, running, primary, sample, compared, objections }: Unadopted): unknown[] {
  return [
    ...[systemIdentifier, running, primary, sample?.digest],
    ...compared.map(({ node, digest, result }) => `${node} ${digest} ${result}`),
    ...objections.map(({ reason }) => reason),
  ];
}

/** Whether two statuses differ, for each level of urgency. */
export type Differences = { readonly [K in When]: boolean };

const COMPARED_PARTS: readonly (readonly [keyof NodeStatus, Compared<never>])[] = [
  ...(Object.entries<Compared<never>>(PARTS) as [keyof NodeStatus, Compared<never>][]).filter(
    ([, part]) => part !== GOES_ALONG,
  ),
  ...Object.keys(NOTHING_FOUND).map((key) => [key as keyof Findings, SHOWN] as const),
];

export function differences(was: NodeStatus, is: NodeStatus): Differences {
  let acted = false;
  let shown = false;
  let paced = false;
  if (was !== is)
    for (const [key, part] of COMPARED_PARTS) {
      // Most fields are identical, and need no further comparison.
      if (was[key] === is[key]) continue;
      acted ||= differs(part.acted, key, was, is);
      shown ||= differs(part.shown, key, was, is);
      paced ||= differs(part.paced, key, was, is);
    }
  return { acted, shown, paced };
}

function differs(part: Compared<never>[When], key: keyof NodeStatus, was: NodeStatus, is: NodeStatus): boolean {
  if (part === undefined) return false;
  const before = part(was[key] as never, was);
  const now = part(is[key] as never, is);
  // Strings and numbers are compared directly. Arrays and optional values are compared as text.
  if (before === now) return false;
  const type = typeof now;
  if (typeof before === type && type !== "object") return true;
  return [before].join() !== [now].join();
}
