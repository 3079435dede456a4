/** `quorate explain --without`: predicts what the cluster would do if the given nodes failed now. Performs no I/O. */

import type { WhatIfJson } from "../../api/inspection_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { lookUp } from "../../core/look_up.js";
import { satisfiedAll } from "../../core/quorum/policy.js";
import { missingFor, suffices } from "../../core/quorum/sufficiency.js";
import { namesLeader } from "../../core/ruleset/policy.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { type Member, type NodeId, priorityOf, type Ruleset } from "../../core/ruleset/ruleset.js";
import { hasPostgres } from "../../core/status/cluster_state.js";

/** One node, or all nodes with a label value. */
export type Lost = { readonly node: string } | { readonly label: string; readonly value: string };

export type WhatIf =
  | { readonly ok: true; readonly answer: WhatIfJson }
  | { readonly ok: false; readonly reason: string };

export function whatIf(status: StatusJson, lost: readonly Lost[]): WhatIf {
  const rules = rulesOf(status);
  if (rules === null)
    return {
      ok: false,
      reason: "could not determine the members and durability policy: no responding node has a ruleset",
    };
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
        ? `if ${leader} also fails, no leader can be elected`
        : `if ${leader} also fails, ${next[0]} is elected`;
    return answer(
      { ...common, writes: "go_on", leader, electable: next },
      `writes continue with ${leader} as leader; ${then}`,
    );
  }
  const candidates = electable(rules, left).filter((id) => id !== leader);
  const [first] = status.paused ? [] : candidates;
  if (first !== undefined)
    return answer(
      { ...common, writes: "after_failover", leader: first, electable: candidates },
      `${first} is elected and writes ` +
        `resume${candidates.length > 1 ? ` (other candidates: ${candidates.slice(1).join(", ")})` : ""}`,
    );
  const paused = status.paused && candidates.length > 0;
  const needed = missingFor(rules, left).filter((set) => set.length > 0);
  const why = paused
    ? "automatic failover is paused; run quorate failover to elect a leader manually"
    : `no leader can be elected until ${describeSets(needed)} ${needed[0]?.length === 1 ? "is" : "are"} available ` +
      "again";
  return answer({ ...common, writes: "stop", leader: null, electable: candidates }, `writes are blocked: ${why}`);
}

type Found = Pick<WhatIfJson, "without" | "away" | "writes" | "leader" | "electable">;

function answer(found: Found, says: string): WhatIf {
  const away =
    found.away.length === 0
      ? ""
      : ` (${found.away.join(" and ")} ${found.away.length === 1 ? "is" : "are"} already unavailable)`;
  return { ok: true, answer: { ...found, says: `without ${found.without.join(" and ")}${away}: ${says}` } };
}

/** The nodes that could be elected, best candidate first. Assumes that every available node has all WAL. */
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
    return `node ${lost.node} is not a member; the members are ${[...new Set(members.map(({ id }) => id))].join(", ")}`;
  const values = members.flatMap(({ labels }) => lookUp(labels, lost.label) ?? []);
  const known = [...new Set(values)].sort().join(", ");
  return (
    "no member has the label " +
    `${lost.label}=${lost.value}${known === "" ? ` or any other value for ${lost.label}` : `; the known values are ${known}`}`
  );
}

/** The rulesets in effect, newest first, or null if unknown. During a change the earlier rulesets also apply. */
export function rulesOf({ ruleset, nodes }: StatusJson): readonly Ruleset[] | null {
  if (ruleset === null) return null;
  const all = [ruleset, ...(ruleset.also ?? [])].map((told) => rulesetOf(told, nodes));
  return all.every((one) => one !== null) ? all : null;
}

type Told = Pick<NonNullable<StatusJson["ruleset"]>, "policy" | "cohort" | "members">;

/** Older sidecars report only the member names. The labels then come from the node entries. */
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

/** Formats sets of nodes: `n1 or n2`, `any 2 of n1, n2, n3`, `n1 and n2, or n3`. */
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
