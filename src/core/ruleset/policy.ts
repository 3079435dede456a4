/** The durability policy, in the format shared by configuration files, messages, the WAL and `quorate status`. */

import { lookUp } from "../lookup.js";
import type { NodeId } from "./node_names.js";

/**
 * Thresholds combined with `all` and `any`. Every rule is therefore monotone: additional copies never make it false.
 */
export type Rule =
  | "majority"
  | "all"
  | AtLeast
  | Spread
  | Weight
  | { readonly all: readonly Rule[] }
  | { readonly any: readonly Rule[] };

/** A number of copies, including the leader's. With `of`, only the selected nodes count. */
export interface AtLeast {
  readonly at_least: number;
  readonly of?: Selector;
}

/** Copies on nodes with at least this many distinct values of a label. */
export interface Spread {
  readonly spread: string;
  readonly at_least: number;
}

export interface Weight {
  readonly weight: Readonly<Record<NodeId, number>>;
  readonly at_least: number;
}

/**
 * Selects nodes by name or by one label, as in `{ zone: b }`. `{ same: zone }` and `{ other: zone }` select the nodes
 * whose value equals, or differs from, the leader's.
 */
export type Selector = readonly NodeId[] | Readonly<Record<string, string>>;

/** The path to a part of a policy. */
export type Path = readonly (string | number)[];

/** With `leaders`, each listed node has its own rule, and no other node may lead. */
export type Policy = Rule | { readonly leaders: Readonly<Record<NodeId, Rule>> };

/** Whether the policy allows this member to lead. */
export function allowsLeader(policy: Policy, id: NodeId): boolean {
  return typeof policy !== "object" || !("leaders" in policy) || Object.hasOwn(policy.leaders, id);
}

/** The rule for this leader; null if the policy does not allow it to lead. */
export function ruleFor(policy: Policy, leader: NodeId): Rule | null {
  if (typeof policy !== "object" || !("leaders" in policy)) return policy;
  return lookUp(policy.leaders, leader) ?? null;
}

/** The number of copies if the policy is a plain `at_least`; otherwise null. */
export function plainCopyCount(policy: Policy): number | null {
  const counts = typeof policy === "object" && "at_least" in policy && Object.keys(policy).length === 1;
  return counts ? policy.at_least : null;
}

/** The canonical text of a policy. Nodes compare it at bootstrap, so `majority` and `at_least 2` must never change. */
export function policyText(policy: Policy): string {
  if (typeof policy === "string") return policy;
  const copies = plainCopyCount(policy);
  return copies === null ? JSON.stringify(policy, sortKeys) : `at_least ${copies}`;
}

function sortKeys(_: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Configuration text for a policy that requires copies on the selected nodes. The leader may be one of them and must
 * never be a quorum alone, so the policy also requires two copies in total.
 */
export function withSecondCopy(of: Selector, copies = 1): string {
  const selected = Array.isArray(of)
    ? `[${of.join(", ")}]`
    : `{ ${Object.entries(of)
        .map(([key, value]) => `${quoteIfNeeded(key)}: ${quoteIfNeeded(value)}`)
        .join(", ")} }`;
  return `{ all: [{ at_least: 2 }, { at_least: ${copies}, of: ${selected} }] }`;
}

function quoteIfNeeded(text: string): string {
  return /^[A-Za-z_][\w-]*$/.test(text) ? text : JSON.stringify(text);
}
