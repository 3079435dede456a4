/** Codecs for rulesets and timeline histories. */

import type { Removal } from "../../core/messages/forks.js";
import { type Policy, plainCopyCount } from "../../core/ruleset/policy.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import type { Member, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "../../core/ruleset/ruleset.js";
import { type History, validateHistory } from "../../core/wal/history.js";
import * as pb from "../gen/quorate/v1/cluster.js";
import { checked, count, enumOf, exact, flag, leaderTerm, lsn, name, nodeId, position, term, token } from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { Malformed } from "./malformed.js";
import { type Kind, listOf, message, named, oneOf, orAbsent, orEmpty, orNull, when } from "./table.js";

type Labels = Readonly<Record<string, string>>;

const pairs = listOf(message<pb.Label, pb.Label>({ key: name, value: name }), WIRE_LIMITS.labels);

const UNLABELLED: Labels = Object.freeze({});

export const labels: Kind<Labels, pb.Label[]> = {
  write: (all) => Object.entries(all).map(([key, value]) => ({ key, value })),
  read: (wire) => {
    if (wire.length === 0) return UNLABELLED;
    const byKey = Object.fromEntries(pairs.read(wire).map(({ key, value }) => [key, value]));
    if (Object.keys(byKey).length < wire.length) throw new Malformed("contains a duplicate label");
    return byKey;
  },
};

/** A message without fields. */
export const empty = message<object, object>({});

const copies = checked(count, (required) =>
  required >= 1 && required <= WIRE_LIMITS.members ? undefined : `is out of range: ${required}`,
);

/** The first versions support only the first two cases, and reject a message with any other. */
export const policy = oneOf<Policy, pb.Policy>(
  "rule",
  {
    majority: when(
      empty,
      (rule) => (rule === "majority" ? {} : undefined),
      (): Policy => "majority",
    ),
    atLeast: when(
      message<pb.AtLeast, pb.AtLeast>({ copies }),
      (rule) => {
        const copies = rule === "majority" ? null : plainCopyCount(rule);
        return copies === null ? undefined : { copies };
      },
      (rule): Policy => ({ at_least: rule.copies }),
    ),
    tree: when(exact(WIRE_LIMITS.policyChars), (rule) => JSON.stringify(rule), policyOf),
  },
  "is missing or of an unsupported kind",
);

function policyOf(json: string): Policy {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    throw new Malformed("is not valid JSON");
  }
  const read = readPolicy(value);
  if (!read.ok) throw new Malformed(`${read.path.map((part) => `.${part}`).join("")}: ${read.message}`);
  return read.policy;
}

const present = orAbsent<true, boolean>({ write: () => true, read: () => true });

const member = message<Member, pb.Member>({
  id: nodeId,
  incarnation: token,
  labels,
  eligible: flag,
  priority: orAbsent(count),
  witness: present,
  outsideHome: present,
});

export const ruleset = message<Ruleset, pb.Ruleset>(
  {
    policy,
    members: named("cohort", listOf(member, WIRE_LIMITS.members)),
    home: orAbsent(name),
    manualFailover: present,
    previousHome: orAbsent(name),
  },
  ({ members }) => {
    if (members.length === 0) return ".cohort is empty";
    // Rulesets are compared member by member, so a different order would be a different ruleset.
    const unsorted = members.findIndex(({ id }, i) => i > 0 && (members[i - 1]?.id ?? "") >= id);
    return unsorted === -1
      ? undefined
      : `.cohort: not sorted, ${members[unsorted]?.id} comes after ${members[unsorted - 1]?.id}`;
  },
);

export const rulesetNumber = message<RulesetNumber, pb.RulesetNumber>({ term, subterm: count });

const identity = message<NodeIdentity, pb.NodeIdentity>({ id: nodeId, incarnation: token });

/** An empty list is equivalent to none: no node was force-removed. */
export const forceRemoved = orEmpty(listOf(identity, WIRE_LIMITS.forceRemoved));

export const removal = message<Removal, pb.Removal>({
  term,
  removed: listOf(identity, WIRE_LIMITS.forceRemoved),
  remaining: listOf(identity, WIRE_LIMITS.members),
  branchPoint: orNull(position),
});

const record = message<RulesetRecord, pb.RulesetRecord>(
  {
    number: rulesetNumber,
    state: enumOf(pb.RulesetState),
    ruleset: orNull(ruleset),
    writtenBy: nodeId,
    forceRemoved: named("givenUp", forceRemoved),
  },
  (read) => (read.state === "proposed" && read.ruleset === null ? ".ruleset of a proposal is missing" : undefined),
);

export const records = listOf(record, WIRE_LIMITS.rulesetRecords);

const ancestor = message<History["ancestors"][number], pb.Ancestor>({ timeline: term, end: lsn }, ({ timeline }) =>
  timeline === 0n ? "has no timeline" : undefined,
);

export const history = message<History, pb.History>(
  { timeline: leaderTerm, ancestors: listOf(ancestor, WIRE_LIMITS.ancestors) },
  (read) => {
    const fault = validateHistory(read);
    return fault === undefined ? undefined : `is invalid: ${fault}`;
  },
);
