/** `quorate explain --without`: what the cluster would do if it lost these nodes now. No I/O here. */

import type { WhatIfJson } from "../../api/inspection_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { lookUp } from "../../core/look_up.js";
import { satisfiedAll } from "../../core/quorum/policy.js";
import { missingFor, suffices } from "../../core/quorum/sufficiency.js";
import { namesLeader } from "../../core/ruleset/policy.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { type Member, type NodeId, priorityOf, type Ruleset } from "../../core/ruleset/ruleset.js";
import { hasPostgres } from "../../core/status/cluster_state.js";

/** A node by name, or all nodes of one label value. */
export type Lost = { readonly node: string } | { readonly label: string; readonly value: string };

export type WhatIf =
  | { readonly ok: true; readonly answer: WhatIfJson }
  | { readonly ok: false; readonly reason: string };

export function whatIf(status: StatusJson, lost: readonly Lost[]): WhatIf {
  const rules = rulesOf(status);
  if (rules === null) return { ok: false, reason: "the rules in force are not known: no node that answers has them" };
  const members = rules.flatMap(({ cohort }) => cohort);
  const ids = [...new Set(members.map(({ id }) => id))];
  const without = new Set<NodeId>();
  for (const one of lost) {
    const found = members.filter((member) => isLost(member, one));
    if (found.length === 0) return { ok: false, reason: unknown(members, one) };
    for (const { id } of found) without.add(id);
  }
  const away = ids.filter((id) => !without.has(id) && !isThere(status, id));
  const left = new Set(ids.filter((id) => !without.has(id) && !away.includes(id)));
  const common = { without: [...without].sort(), away };
  const { leader } = status;
  if (leader !== null && left.has(leader) && satisfiedAll(rules, leader, left)) {
    const others = new Set([...left].filter((id) => id !== leader));
    const next = status.paused ? [] : electable(rules, others);
    const then =
      next[0] === undefined
        ? `if ${leader} fails as well, no node can be elected`
        : `if ${leader} fails as well, ${next[0]} is elected`;
    return answer({ ...common, writes: "go_on", leader, electable: next }, `writes go on under ${leader}; ${then}`);
  }
  const candidates = electable(rules, left).filter((id) => id !== leader);
  const [first] = status.paused ? [] : candidates;
  if (first !== undefined)
    return answer(
      { ...common, writes: "after_failover", leader: first, electable: candidates },
      `${first} is elected, and writes go on${candidates.length > 1 ? ` (${candidates.slice(1).join(", ")} could lead as well)` : ""}`,
    );
  const paused = status.paused && candidates.length > 0;
  const needed = missingFor(rules, left).filter((set) => set.length > 0);
  const why = paused
    ? "elections are paused; quorate failover makes the nodes elect once"
    : `no node can be elected before ${describeSets(needed)} ${needed[0]?.length === 1 ? "is" : "are"} back`;
  return answer({ ...common, writes: "stop", leader: null, electable: candidates }, `writes stop: ${why}`);
}

type Found = Pick<WhatIfJson, "without" | "away" | "writes" | "leader" | "electable">;

function answer(found: Found, says: string): WhatIf {
  const away =
    found.away.length === 0
      ? ""
      : ` (${found.away.join(" and ")} ${found.away.length === 1 ? "is" : "are"} away already)`;
  return { ok: true, answer: { ...found, says: `without ${found.without.join(" and ")}${away}: ${says}` } };
}

/** Who could lead, the best placed first. All that are there are taken to have the whole log. */
function electable(rules: readonly Ruleset[], left: ReadonlySet<NodeId>): NodeId[] {
  const [newest] = rules;
  if (newest === undefined) return [];
  return newest.cohort
    .filter(({ id, eligible }) => eligible && namesLeader(newest.policy, id))
    .filter(({ id }) => left.has(id) && suffices(rules, left, id))
    .sort((a, b) => priorityOf(b) - priorityOf(a) || (a.id < b.id ? -1 : 1))
    .map(({ id }) => id);
}

function isThere({ nodes, leader }: StatusJson, id: NodeId): boolean {
  const node = nodes.find((one) => one.id === id);
  return (
    node?.reachable === true &&
    node.voter &&
    node.postgres === "running" &&
    (id === leader || leader === null || node.streaming === true)
  );
}

function isLost({ id, labels }: Member, lost: Lost): boolean {
  if ("node" in lost) return id === lost.node;
  return lookUp(labels, lost.label) === lost.value;
}

function unknown(members: readonly Member[], lost: Lost): string {
  if ("node" in lost)
    return `${lost.node} is no member; members are ${[...new Set(members.map(({ id }) => id))].join(", ")}`;
  const values = members.flatMap(({ labels }) => lookUp(labels, lost.label) ?? []);
  const known = [...new Set(values)].sort().join(", ");
  return `no member has ${lost.label}=${lost.value}${known === "" ? `, and none has the label ${lost.label}` : `; known are ${known}`}`;
}

/** The rules in force, the newest first: while they change, the earlier ones bind as well. Null: they are not known. */
export function rulesOf({ ruleset, nodes }: StatusJson): readonly Ruleset[] | null {
  if (ruleset === null) return null;
  const all = [ruleset, ...(ruleset.also ?? [])].map((told) => rulesetOf(told, nodes));
  return all.every((one) => one !== null) ? all : null;
}

type Told = Pick<NonNullable<StatusJson["ruleset"]>, "policy" | "cohort" | "members">;

/** Sidecars of earlier versions tell the names of the members alone: then the nodes tell their labels. */
function rulesetOf(told: Told, nodes: StatusJson["nodes"]): Ruleset | null {
  const read = readPolicy(told.policy);
  if (!read.ok) return null;
  const cohort = told.cohort.map((id): Member => {
    const member = told.members?.find((one) => one.id === id);
    const node = nodes.find((one) => one.id === id);
    const { labels, lead, priority } = member ?? {
      labels: node?.labels ?? {},
      lead: node?.eligible ?? true,
      priority: 1,
    };
    const isWitness = node !== undefined && !hasPostgres(node);
    return { id, incarnation: "", labels, eligible: lead, priority, ...(isWitness ? { witness: true } : {}) };
  });
  return { policy: read.policy, cohort };
}

/** Sets of nodes in words: `n1 or n2`, `any 2 of n1, n2, n3`, `n1 and n2, or n3`. */
export function describeSets(sets: readonly (readonly string[])[]): string {
  const size = sets[0]?.length ?? 0;
  const all = [...new Set(sets.flat())].sort();
  if (sets.length === 0 || size === 0) return "none";
  if (sets.length > 1 && sets.every((set) => set.length === size) && sets.length === choose(all.length, size))
    return size === 1 ? all.join(" or ") : `any ${size} of ${all.join(", ")}`;
  return sets.map((set) => set.join(" and ")).join(", or ");
}

function choose(n: number, k: number): number {
  let ways = 1;
  for (let i = 1; i <= k; i++) ways = (ways * (n - k + i)) / i;
  return ways;
}
