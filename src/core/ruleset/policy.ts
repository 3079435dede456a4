/** Which copies make a write durable, in the one form that files, messages, the WAL and `quorate status` have. */

import { lookUp } from "../look_up.js";
import type { NodeId } from "./node_names.js";

/** Thresholds over copies, joined by `all` and `any`: so a larger set of copies never gets a no. */
export type Rule =
  | "majority"
  | "all"
  | AtLeast
  | Spread
  | Weight
  | { readonly all: readonly Rule[] }
  | { readonly any: readonly Rule[] };

/** Copies, the leader's included; with `of` only those of the selected nodes count. */
export interface AtLeast {
  readonly at_least: number;
  readonly of?: Selector;
}

/** Copies under so many different values of a label. */
export interface Spread {
  readonly spread: string;
  readonly at_least: number;
}

export interface Weight {
  readonly weight: Readonly<Record<NodeId, number>>;
  readonly at_least: number;
}

/**
 * Nodes by name, or by one label: `{ zone: b }`. `{ same: zone }` and `{ other: zone }` select the nodes that have the
 * leader's value of it, and those that have another one.
 */
export type Selector = readonly NodeId[] | Readonly<Record<string, string>>;

/** The keys that lead to a part of a policy. */
export type Path = readonly (string | number)[];

/** With `leaders` each leader has a rule of its own, and no other node leads. */
export type Policy = Rule | { readonly leaders: Readonly<Record<NodeId, Rule>> };

/** Whether the policy lets this member lead at all. */
export function namesLeader(policy: Policy, id: NodeId): boolean {
  return typeof policy !== "object" || !("leaders" in policy) || Object.hasOwn(policy.leaders, id);
}

/** The rule for this leader; null if the policy does not let it lead. */
export function ruleFor(policy: Policy, leader: NodeId): Rule | null {
  if (typeof policy !== "object" || !("leaders" in policy)) return policy;
  return lookUp(policy.leaders, leader) ?? null;
}

/** How many copies a policy asks for that asks for nothing else; null for every other one. */
export function copiesAlone(policy: Policy): number | null {
  const counts = typeof policy === "object" && "at_least" in policy && Object.keys(policy).length === 1;
  return counts ? policy.at_least : null;
}

/** One text of all policies that say the same. Founders compare it: `majority` and `at_least 2` never change. */
export function policyText(policy: Policy): string {
  if (typeof policy === "string") return policy;
  const copies = copiesAlone(policy);
  return copies === null ? JSON.stringify(policy, inOrder) : `at_least ${copies}`;
}

function inOrder(_: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Copies on these nodes, as a file has it. The leader may be one of them, and its own copy alone is never enough: so two
 * nodes must have one in any case.
 */
export function withSecondCopy(of: Selector, copies = 1): string {
  const selected = Array.isArray(of)
    ? `[${of.join(", ")}]`
    : `{ ${Object.entries(of)
        .map(([key, value]) => `${plain(key)}: ${plain(value)}`)
        .join(", ")} }`;
  return `{ all: [{ at_least: 2 }, { at_least: ${copies}, of: ${selected} }] }`;
}

function plain(text: string): string {
  return /^[A-Za-z_][\w-]*$/.test(text) ? text : JSON.stringify(text);
}
