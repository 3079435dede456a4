import { lookUp } from "../lookup.js";
import type { Term } from "../wal/position.js";
import type { NodeId } from "./node_names.js";
import { type Policy, policyText } from "./policy.js";

export type { NodeId };

/**
 * A random number generated with a node's state file. Rulesets list incarnations, so a wiped node that returns under
 * its old name is an unknown node.
 */
export type Incarnation = string;

export interface Member {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
  readonly labels: Readonly<Record<string, string>>;
  /** Whether this member may lead. */
  readonly eligible: boolean;
  /** Among nodes with the same position, the one with the highest priority is elected. Defaults to 1. */
  readonly priority?: number;
  /**
   * A witness stores WAL but no data. It never leads and is never a clone source. Earlier versions reject a record with
   * this field.
   */
  readonly witness?: true;
  /** The member is ineligible only because failover is manual and it is outside the home region. */
  readonly outsideHome?: true;
}

/** The members and the durability policy. */
export interface Ruleset {
  readonly policy: Policy;
  /** The members, sorted by id. */
  readonly members: readonly Member[];
  /** The region that elections prefer. Earlier versions reject a record with this field, or with the following ones. */
  readonly home?: string;
  /** Only members of the home region are eligible. */
  readonly manualFailover?: true;
  /** With `manualFailover`, the region that is also eligible during a region switch. */
  readonly previousHome?: string;
}

/** The section `regions` of the configuration file. */
export interface RegionSettings {
  /** The initial home region. */
  readonly home: string;
  readonly failover: "automatic" | "manual";
}

export interface RulesetNumber {
  readonly term: Term;
  readonly subterm: number;
}

/** One incarnation of a node. */
export interface NodeIdentity {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
}

/** One row of the append-only ruleset history in the WAL. `ruleset` is null in decided and void markers. */
export interface RulesetRecord {
  readonly number: RulesetNumber;
  readonly state: "proposed" | "decided" | "void";
  readonly ruleset: Ruleset | null;
  readonly writtenBy: NodeId;
  /**
   * Set only on a proposal that force-removes members, and lists all nodes ever force-removed. Such a proposal counts
   * as decided and supersedes all earlier rulesets (design/membership.md#force-removing-lost-nodes).
   */
  readonly forceRemoved?: readonly NodeIdentity[];
}

export interface InitialNode {
  readonly id: NodeId;
  readonly labels: Readonly<Record<string, string>>;
  /** Stores WAL and promises and counts toward the quorum, but never leads. */
  readonly witness?: boolean;
  /** If false, the node counts toward the quorum but never leads. */
  readonly lead?: boolean;
  readonly priority?: number;
}

/** The configured ruleset for a new cluster. The incarnations are obtained from the nodes. */
export interface InitialRuleset {
  readonly policy: Policy;
  readonly nodes: readonly InitialNode[];
  readonly regions?: RegionSettings | undefined;
  /** The operator declares that the cluster exists, so this node takes part in no bootstrap. */
  readonly founded?: boolean;
  /** The node is a pod. Affects only the wording of hints. */
  readonly kubernetes?: true | undefined;
  /** A backup repository is configured. An empty cluster is bootstrapped only if it is confirmed to be empty. */
  readonly hasRepository?: boolean | undefined;
  /** The data comes from a primary on another host, so no empty cluster is bootstrapped. */
  readonly awaitsAdoption?: true | undefined;
}

export function compareNumbers(a: RulesetNumber, b: RulesetNumber): number {
  if (a.term !== b.term) return a.term < b.term ? -1 : 1;
  return a.subterm - b.subterm;
}

export function memberOf(ruleset: Ruleset, id: NodeId): Member | undefined {
  return ruleset.members.find((member) => member.id === id);
}

/** The member with this name in the first ruleset that has one. */
export function memberAmong(rulesets: readonly Ruleset[], id: NodeId): Member | undefined {
  for (const ruleset of rulesets) {
    const member = memberOf(ruleset, id);
    if (member !== undefined) return member;
  }
  return undefined;
}

/** Whether two rulesets are equal. Members are sorted by id. Labels are unordered, and compared as maps. */
export function sameRuleset(a: Ruleset, b: Ruleset): boolean {
  if (a === b) return true;
  return (
    policyText(a.policy) === policyText(b.policy) &&
    a.home === b.home &&
    a.manualFailover === b.manualFailover &&
    a.previousHome === b.previousHome &&
    a.members.length === b.members.length &&
    a.members.every((m, i) => sameMember(m, b.members[i]))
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
    a.outsideHome === b.outsideHome &&
    priorityOf(a) === priorityOf(b) &&
    sameLabels(a.labels, b.labels)
  );
}

function sameLabels(a: Readonly<Record<string, string>>, b: Readonly<Record<string, string>>): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => lookUp(a, key) === lookUp(b, key));
}

/** Cached, because the configuration is fixed while the sidecar runs and its text is part of every status. */
const initialTexts = new WeakMap<InitialRuleset, string>();

/** Sent instead of the initial ruleset by a node for which the cluster already exists. Matches no initial ruleset. */
export const BOOTSTRAP_DISABLED = "founded already";

/** What a node without data found in its backup repository. `restorable` also stands for `restore_from`. */
export type RepositoryState = "unchecked" | "empty" | "restorable";

/**
 * `adoption` stands for `adopt: true`, which takes precedence over the repository. `recorded` stands for the bootstrap
 * record, if there is nothing to restore.
 */
export type BootstrapHold = RepositoryState | "adoption" | "recorded";

const REPOSITORY_SUFFIX = /; repository (unchecked|restorable|adoption|recorded)$/;

/** Marks the text of an initial ruleset, so that no empty cluster is bootstrapped. Existing data can be adopted. */
export function withBootstrapHold(text: string, repository: BootstrapHold): string {
  return repository === "empty" ? text : `${text}; repository ${repository}`;
}

export function withoutBootstrapHold(text: string): string {
  return text.replace(REPOSITORY_SUFFIX, "");
}

export function bootstrapHoldOf(text: string): BootstrapHold {
  return (REPOSITORY_SUFFIX.exec(text)?.[1] ?? "empty") as BootstrapHold;
}

/** The canonical text of an initial ruleset. Nodes bootstrap a cluster only if their texts are equal. */
export function initialRulesetText(initial: InitialRuleset): string {
  const cached = initialTexts.get(initial);
  if (cached !== undefined) return cached;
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
  const flags = ({ witness, lead, priority }: InitialNode) =>
    `${witness === true || lead === false ? "!" : ""}${priority === undefined ? "" : `^${priority}`}`;
  const { policy, regions } = initial;
  const home = regions === undefined ? "" : `; home ${JSON.stringify(regions.home)} ${regions.failover}`;
  return `${policyText(policy)}; ${nodes.map((n) => `${n.id}${flags(n)}{${labels(n.labels)}}`).join(" ")}${home}`;
}

/** The nodes listed in the output of `initialRulesetText`, for display; null for `BOOTSTRAP_DISABLED`. */
export function parseBootstrapNodes(text: string): NodeId[] | null {
  if (text === BOOTSTRAP_DISABLED) return null;
  const withoutStrings = text.replace(/"(?:[^"\\]|\\.)*"/g, "");
  return [
    ...withoutStrings.slice(withoutStrings.indexOf("; ")).matchAll(/(?:^| )([A-Za-z][A-Za-z0-9_.-]*)!?(?:\^\d+)?\{/g),
  ].map(([, id]) => id ?? "");
}

/**
 * Whether Patroni's `noloadbalance` tag is set as a label, with any value that Patroni treats as true. Ignored on a
 * leader.
 */
export function hasNoLoadBalanceLabel(labels: Readonly<Record<string, string>> | undefined): boolean {
  return /^(true|yes|on|1)$/i.test(lookUp(labels, "noloadbalance") ?? "");
}
