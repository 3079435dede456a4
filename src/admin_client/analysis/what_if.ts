/** `quorate explain --without`: predicts what the cluster would do if the given nodes failed now. Performs no I/O. */

import { lookUp } from "../../core/lookup.js";
import { isStuck } from "../../core/messages/takeover.js";
import { satisfiedAll } from "../../core/quorum/policy.js";
import { missingFor, suffices } from "../../core/quorum/sufficiency.js";
import { allowsLeader } from "../../core/ruleset/policy.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { type Member, type NodeId, priorityOf, type Ruleset } from "../../core/ruleset/ruleset.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import type { WhatIfJson } from "../../json_output/inspection_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { takeoverConsequence, unfitRank } from "./takeover_summary.js";

/** One node, or all nodes with a label value. */
export type NodeSelector = { readonly node: string } | { readonly label: string; readonly value: string };

export type WhatIf =
  { readonly ok: true; readonly answer: WhatIfJson } | { readonly ok: false; readonly reason: string };

/** @param hasConsent the leader change is planned, and asks for consent to another sort order itself. */
export function whatIf(status: StatusJson, lost: readonly NodeSelector[], hasConsent = false): WhatIf {
  const rulesets = rulesetsFromStatus(status);
  if (rulesets === null)
    return {
      ok: false,
      reason: "could not determine the members and durability policy: no responding node has stored them yet",
    };
  const members = rulesets.flatMap(({ members }) => members);
  const ids = [...new Set(members.map(({ id }) => id))];
  const without = new Set<NodeId>();
  for (const entry of lost) {
    const matching = members.filter((member) => matchesSelector(member, entry));
    if (matching.length === 0) return { ok: false, reason: describeNoMatch(members, entry) };
    for (const { id } of matching) without.add(id);
  }
  const unavailable = ids.filter((id) => !without.has(id) && !isAvailable(status, id));
  const remaining = new Set(ids.filter((id) => !without.has(id) && !unavailable.includes(id)));
  const common = { without: [...without].sort(), away: unavailable };
  const { leader } = status;
  if (leader !== null && remaining.has(leader) && satisfiedAll(rulesets, leader, remaining)) {
    const others = new Set([...remaining].filter((id) => id !== leader));
    const next = status.paused ? [] : electable(status, rulesets, others).filter((id) => !needsConsent(status, id));
    const then =
      next[0] === undefined
        ? `if ${leader} also fails, no leader can be elected`
        : `if ${leader} also fails, ${next[0]} is elected${unfitRemark(status, next[0])}`;
    return response(
      { ...common, writes: "go_on", leader, electable: next },
      `writes continue with ${leader} as leader; ${then}`,
    );
  }
  const possible = electable(status, rulesets, remaining).filter((id) => id !== leader);
  const candidates = possible.filter((id) => hasConsent || !needsConsent(status, id));
  const [first] = status.paused ? [] : candidates;
  if (first !== undefined)
    return response(
      { ...common, writes: "after_failover", leader: first, electable: candidates },
      `${first} is elected and writes ` +
        `resume${candidates.length > 1 ? ` (other candidates: ${candidates.slice(1).join(", ")})` : ""}` +
        unfitRemark(status, first),
    );
  if (candidates.length === 0 && possible[0] !== undefined)
    return response(
      { ...common, writes: "stop", leader: null, electable: [] },
      `writes are blocked: ${possible[0]} would corrupt indexes, and leads only after quorate failover --to ${possible[0]} --allow-unfit`,
    );
  const paused = status.paused && candidates.length > 0;
  const needed = missingFor(rulesets, remaining).filter((set) => set.length > 0);
  const reason = paused
    ? "automatic failover is paused; run quorate failover to elect a leader manually"
    : `no leader can be elected until ${describeSets(needed)} ${needed[0]?.length === 1 ? "is" : "are"} available ` +
      "again";
  return response({ ...common, writes: "stop", leader: null, electable: candidates }, `writes are blocked: ${reason}`);
}

type Forecast = Pick<WhatIfJson, "without" | "away" | "writes" | "leader" | "electable">;

function response(forecast: Forecast, summary: string): WhatIf {
  const unavailable =
    forecast.away.length === 0
      ? ""
      : ` (${forecast.away.join(" and ")} ${forecast.away.length === 1 ? "is" : "are"} already unavailable)`;
  return {
    ok: true,
    answer: { ...forecast, says: `without ${forecast.without.join(" and ")}${unavailable}: ${summary}` },
  };
}

/** The nodes that could be elected, best candidate first. Assumes that every available node has all WAL. */
function electable(status: StatusJson, rulesets: readonly Ruleset[], remaining: ReadonlySet<NodeId>): NodeId[] {
  const [newest] = rulesets;
  if (newest === undefined) return [];
  return newest.members
    .filter(({ id, eligible }) => eligible && allowsLeader(newest.policy, id))
    .filter(({ id }) => remaining.has(id) && suffices(rulesets, remaining, id))
    .sort(
      (a, b) =>
        unfitRank(status, a.id) - unfitRank(status, b.id) || priorityOf(b) - priorityOf(a) || (a.id < b.id ? -1 : 1),
    )
    .map(({ id }) => id);
}

function needsConsent({ nodes }: StatusJson, id: NodeId): boolean {
  return nodes.find((node) => node.id === id)?.takeover?.needs_consent === true;
}

function unfitRemark({ nodes }: StatusJson, id: NodeId): string {
  const node = nodes.find((entry) => entry.id === id);
  return node?.takeover?.state === "unfit" ? `, but ${id} ${takeoverConsequence(node)}` : "";
}

function isAvailable({ nodes, leader }: StatusJson, id: NodeId): boolean {
  const node = nodes.find((entry) => entry.id === id);
  return (
    node?.reachable === true &&
    node.voter &&
    node.postgres === "running" &&
    node.takeover?.risks.some(isStuck) !== true &&
    (id === leader || leader === null || node.streaming === true)
  );
}

function matchesSelector({ id, labels }: Member, lost: NodeSelector): boolean {
  if ("node" in lost) return id === lost.node;
  return lookUp(labels, lost.label) === lost.value;
}

function describeNoMatch(members: readonly Member[], lost: NodeSelector): string {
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
export function rulesetsFromStatus({ ruleset, nodes }: StatusJson): readonly Ruleset[] | null {
  if (ruleset === null) return null;
  const all = [ruleset, ...(ruleset.also ?? [])].map((json) => parseRuleset(json, nodes));
  return all.every((entry) => entry !== null) ? all : null;
}

type RulesetJson = Pick<NonNullable<StatusJson["ruleset"]>, "policy" | "cohort" | "members">;

/** A member without an entry in `members` gets its labels from `nodes`. */
function parseRuleset(json: RulesetJson, nodes: StatusJson["nodes"]): Ruleset | null {
  const read = readPolicy(json.policy);
  if (!read.ok) return null;
  const members = json.cohort.map((id): Member => {
    const member = json.members?.find((entry) => entry.id === id);
    const node = nodes.find((entry) => entry.id === id);
    const { labels, lead, priority } = member ?? {
      labels: node?.labels ?? {},
      lead: node?.eligible ?? true,
      priority: 1,
    };
    const isWitness = node !== undefined && !hasPostgres(node);
    return { id, incarnation: "", labels, eligible: lead, priority, ...(isWitness ? { witness: true } : {}) };
  });
  return { policy: read.policy, members };
}

/** Formats sets of nodes: `n1 or n2`, `any 2 of n1, n2, n3`, `n1 and n2, or n3`. */
export function describeSets(sets: readonly (readonly string[])[]): string {
  const size = sets[0]?.length ?? 0;
  const all = [...new Set(sets.flat())].sort();
  if (sets.length === 0 || size === 0) return "none";
  if (sets.length > 1 && sets.every((set) => set.length === size) && sets.length === binomial(all.length, size))
    return size === 1 ? all.join(" or ") : `any ${size} of ${all.join(", ")}`;
  return sets.map((set) => set.join(" and ")).join(", or ");
}

function binomial(n: number, k: number): number {
  let ways = 1;
  for (let i = 1; i <= k; i++) ways = (ways * (n - k + i)) / i;
  return ways;
}
