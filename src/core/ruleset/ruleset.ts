import type { Term } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { NodeId } from "./node_names.js";
import { type Policy, policyText } from "./policy.js";

export type { NodeId };

/**
 * A random number, drawn when a node's state file is created. Rulesets name incarnations, so a wiped node that comes
 * back under its old name is a stranger.
 */
export type Incarnation = string;

export interface Member {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
  readonly labels: Readonly<Record<string, string>>;
  /** Whether this member may lead. */
  readonly eligible: boolean;
  /** Among nodes with the same log the one with the highest priority leads. Left out: 1. */
  readonly priority?: number;
  /** It keeps WAL and no data: it never leads, and no node clones it. Earlier versions refuse a record that has the field. */
  readonly witness?: true;
}

/** Whose copies count, and how many of them are enough. */
export interface Ruleset {
  readonly policy: Policy;
  /** Sorted by id. */
  readonly cohort: readonly Member[];
}

export interface RulesetNumber {
  readonly term: Term;
  readonly subterm: number;
}

/** A node in one incarnation. */
export interface NodeIdentity {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
}

/** One row of the append-only history in the WAL. `ruleset` is null for marks (decided, void). */
export interface RulesetRecord {
  readonly number: RulesetNumber;
  readonly state: "proposed" | "decided" | "void";
  readonly ruleset: Ruleset | null;
  readonly writtenBy: NodeId;
  /**
   * Only of a proposal without members that an operator gave up: it counts as decided, and ends all rulesets before it
   * (docs/development/protocol.md#force-removing-lost-nodes). It names all nodes that were ever given up.
   */
  readonly givenUp?: readonly NodeIdentity[];
}

export interface InitialNode {
  readonly id: NodeId;
  readonly labels: Readonly<Record<string, string>>;
  /** Keeps WAL and promises, counts as a copy, never leads. */
  readonly witness?: boolean;
  /** False: its copy counts, and it never leads. */
  readonly lead?: boolean;
  readonly priority?: number;
}

/** What a configuration file says a new cluster starts with; incarnations are learned from the nodes. */
export interface InitialRuleset {
  readonly policy: Policy;
  readonly nodes: readonly InitialNode[];
  /** An operator says that the cluster exists: this node founds none, and none is founded with it. */
  readonly founded?: boolean;
}

export function compareNumbers(a: RulesetNumber, b: RulesetNumber): number {
  if (a.term !== b.term) return a.term < b.term ? -1 : 1;
  return a.subterm - b.subterm;
}

export function memberOf(ruleset: Ruleset, id: NodeId): Member | undefined {
  return ruleset.cohort.find((member) => member.id === id);
}

/** The member of this name in the first of several rulesets that has one. */
export function memberAmong(rulesets: readonly Ruleset[], id: NodeId): Member | undefined {
  for (const ruleset of rulesets) {
    const member = memberOf(ruleset, id);
    if (member !== undefined) return member;
  }
  return undefined;
}

/** Whether two rulesets say the same. Cohorts are sorted by id, labels by nothing: they are compared as maps. */
export function sameRuleset(a: Ruleset, b: Ruleset): boolean {
  if (a === b) return true;
  return (
    policyText(a.policy) === policyText(b.policy) &&
    a.cohort.length === b.cohort.length &&
    a.cohort.every((m, i) => sameMember(m, b.cohort[i]))
  );
}

export const PRIORITY_DEFAULT = 1;

export function priorityOf({ priority }: Pick<Member, "priority">): number {
  return priority ?? PRIORITY_DEFAULT;
}

function sameMember(a: Member, b: Member | undefined): boolean {
  if (b === undefined) return false;
  return (
    a.id === b.id &&
    a.incarnation === b.incarnation &&
    a.eligible === b.eligible &&
    a.witness === b.witness &&
    priorityOf(a) === priorityOf(b) &&
    sameLabels(a.labels, b.labels)
  );
}

function sameLabels(a: Readonly<Record<string, string>>, b: Readonly<Record<string, string>>): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => lookUp(a, key) === lookUp(b, key));
}

/** A configuration is fixed while its sidecar runs, and its text is part of every status. */
const initialTexts = new WeakMap<InitialRuleset, string>();

/** The text of a node that knows that the cluster exists: no initial ruleset has it. */
export const FOUNDS_NOTHING = "founded already";

/** One canonical text of an initial ruleset: nodes found a cluster only if their texts are equal. */
export function initialRulesetText(initial: InitialRuleset): string {
  const known = initialTexts.get(initial);
  if (known !== undefined) return known;
  const text = textOf(initial);
  initialTexts.set(initial, text);
  return text;
}

function textOf(initial: InitialRuleset): string {
  const nodes = [...initial.nodes].sort((a, b) => (a.id < b.id ? -1 : 1));
  const labels = (l: Readonly<Record<string, string>>) =>
    Object.keys(l)
      .sort()
      .map((k) => `${k}=${JSON.stringify(lookUp(l, k))}`)
      .join(",");
  const marks = ({ witness, lead, priority }: InitialNode) =>
    `${witness === true || lead === false ? "!" : ""}${priority === undefined ? "" : `^${priority}`}`;
  return `${policyText(initial.policy)}; ${nodes.map((n) => `${n.id}${marks(n)}{${labels(n.labels)}}`).join(" ")}`;
}

/** The nodes of such a text, for people; null if it founds nothing. */
export function foundersNamed(text: string): NodeId[] | null {
  if (text === FOUNDS_NOTHING) return null;
  const plain = text.replace(/"(?:[^"\\]|\\.)*"/g, "");
  return [...plain.slice(plain.indexOf("; ")).matchAll(/(?:^| )([A-Za-z][A-Za-z0-9_.-]*)!?(?:\^\d+)?\{/g)].map(
    ([, id]) => id ?? "",
  );
}

/** Patroni's tag `noloadbalance`, as a label, with the words that Patroni takes for true. A leader does not heed it. */
export function keepsReadersAway(labels: Readonly<Record<string, string>> | undefined): boolean {
  return /^(true|yes|on|1)$/i.test(lookUp(labels, "noloadbalance") ?? "");
}
