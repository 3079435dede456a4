import { expect, it } from "vitest";
import { decide } from "../../../../src/core/proposal/decide.js";
import { enforcementFor } from "../../../../src/core/quorum/enforcement.js";
import { satisfiedAll } from "../../../../src/core/quorum/policy.js";
import { missingFor, suffices } from "../../../../src/core/quorum/sufficiency.js";
import { policyText } from "../../../../src/core/ruleset/policy.js";
import type { Ruleset, RulesetRecord } from "../../../../src/core/ruleset/ruleset.js";
import { sameRuleset } from "../../../../src/core/ruleset/ruleset.js";
import type { NodeReply } from "../../../../src/core/state/election.js";
import { bitsOf, everyRulesetOver, idsOf } from "./memberships.js";
import { has, Oracle, subsets } from "./oracle.js";

const ORACLES = new Map<Ruleset, Oracle>();

/** One oracle for each ruleset, so that its cached results are reused. */
function oracleOf(ruleset: Ruleset): Oracle {
  const oracle = ORACLES.get(ruleset) ?? new Oracle(ruleset);
  ORACLES.set(ruleset, oracle);
  return oracle;
}

it("with two rulesets, both apply, winning recruitments intersect, and missing sets are minimal", () => {
  const universe = 4;
  const everybody = subsets(2 ** universe - 1);
  const rulesets = everyRulesetOver(universe, "all");
  let compared = 0;
  for (const old of rulesets)
    for (const next of rulesets) {
      const oracles = [oracleOf(old), oracleOf(next)];
      const enough = (set: number, c: number) => oracles.every((o) => o.suffices(set, c));
      const winners = everybody.filter((set) => idsOf(set).some((id) => enough(set, Number(id.slice(1)))));
      for (const set of everybody) {
        const names = new Set(idsOf(set));
        for (let c = 0; c < universe; c++) {
          const both = oracles.every((o) => o.holds(c, set));
          if (
            suffices([old, next], names, `n${c}`) !== enough(set, c) ||
            satisfiedAll([old, next], `n${c}`, names) !== both
          )
            throw new Error(JSON.stringify({ old, next, c, set }));
          compared += 2;
        }
        for (const other of winners) {
          if (!winners.includes(set)) continue;
          // Two winning recruitments under a common ruleset intersect, so a term has only one winner.
          if (oracles.some((o) => (set & other & o.members) === 0))
            throw new Error(JSON.stringify({ old, next, set, other }));
          compared++;
        }
        const added = winners.filter((w) => (w & set) === set).map((w) => w & ~set);
        const least = Math.min(...added.map((a) => idsOf(a).length));
        const members = oracles.reduce((all, o) => all | o.members, 0);
        const expected = added.filter((a) => idsOf(a).length === least && (a & ~members) === 0);
        if (least < Number.POSITIVE_INFINITY && expected.length > 0)
          expect(missingFor([old, next], names).map(bitsOf).sort().join()).toBe(expected.sort().join());
      }
    }
  process.stdout.write(
    `exhaustive: ${rulesets.length ** 2} pairs of rulesets, ${compared} comparisons of recruitments\n`,
  );
});

/** A point in the timeline tree, with its effective rulesets listed explicitly. */
interface Point {
  readonly position: NodeReply["position"];
  readonly records: readonly RulesetRecord[];
  readonly effective: readonly Ruleset[];
  readonly newest: Ruleset;
}

/**
 * A is decided on the trunk. One branch proposes B and later decides it. On a second branch, a newer leader that never
 * received B proposes A again. On a third branch, a still newer leader has voided B.
 */
function timelineTree(a: Ruleset, b: Ruleset): Point[] {
  const record = (term: number, subterm: number, state: RulesetRecord["state"], ruleset: Ruleset | null) => ({
    number: { term: BigInt(term), subterm },
    state,
    ruleset,
    writtenBy: "n0",
  });
  const trunk = [record(2, 0, "proposed", a), record(2, 0, "decided", null)];
  const proposed = [...trunk, record(2, 1, "proposed", b)];
  const at = (timeline: bigint, lsn: bigint) => ({ timeline, lsn });
  return [
    { position: at(2n, 20n), records: trunk, effective: [a], newest: a },
    { position: at(2n, 30n), records: proposed, effective: [a, b], newest: b },
    { position: at(2n, 40n), records: [...proposed, record(2, 1, "decided", null)], effective: [b], newest: b },
    { position: at(3n, 30n), records: [...trunk, record(3, 0, "proposed", a)], effective: [a], newest: a },
    { position: at(4n, 40n), records: [...proposed, record(2, 1, "void", null)], effective: [a], newest: a },
  ];
}

function answer(node: number, point: Point, voter: boolean): NodeReply {
  const id = `n${node}`;
  const { position, records: rulesets } = point;
  return {
    id,
    incarnation: `${id}-a`,
    position,
    rulesets,
    voter,
    systemIdentifier: "s",
    initial: "",
    unknownNode: false,
  };
}

/**
 * Lists every subset of the responses that allows one of its nodes to be promoted, with the point and the candidate.
 */
function possiblePromotions(
  nodePoints: readonly (Point | null)[],
): { point: Point; candidate: number; set: number; effective: readonly Ruleset[]; holdsIt: boolean }[] {
  const answering = bitsOf(nodePoints.flatMap((point, i) => (point === null ? [] : [`n${i}`])));
  return subsets(answering).flatMap((set) => {
    const there = nodePoints.filter((point, i): point is Point => point !== null && has(set, i));
    const point = there.sort((x, y) =>
      Number(y.position.timeline - x.position.timeline || y.position.lsn - x.position.lsn),
    )[0];
    if (point === undefined) return [];
    return [point, ...voided(nodePoints, set, point)].flatMap(({ effective, newest }) => {
      const rules = [...effective, newest];
      return (
        [0, 1, 2, 3]
          // A candidate that is behind the highest position catches up first.
          .filter((c) => has(set, c))
          .filter((c) => newest.members.some((m) => m.id === `n${c}` && m.eligible))
          .filter((c) => rules.every((r) => oracleOf(r).suffices(set, c)) && enforcementFor(rules, `n${c}`).ok)
          .map((candidate) => ({ point, candidate, set, effective, holdsIt: nodePoints[candidate] === point }))
      );
    });
  });
}

/**
 * B may be voided if its writer n0 is a recruited member whose own WAL has B without a marker
 * (design/membership.md#voiding-a-change).
 */
function voided(
  nodePoints: readonly (Point | null)[],
  set: number,
  { effective }: Point,
): Pick<Point, "effective" | "newest">[] {
  const [decided, undecided] = effective;
  if (decided === undefined || undecided === undefined || !has(set, 0) || nodePoints[0]?.effective.length !== 2)
    return [];
  if (!effective.some(({ members }) => members.some((m) => m.id === "n0"))) return [];
  return [{ effective: [decided], newest: decided }];
}

const RULESETS = everyRulesetOver(4, "all").filter(({ members, policy }) => {
  // The pairs cover grown, shrunk, disjoint and overlapping memberships, with policies of two acks, all and a majority.
  const names = members.map((m) => m.id).join("");
  return (
    ["n0n1", "n0n1n2", "n1n2n3", "n2n3"].includes(names) && ["majority", "at_least 2"].includes(policyText(policy))
  );
});

it("elects a leader if and only if some subset of the responses allows it, at the highest such position", () => {
  let cases = 0;
  let elected = 0;
  const initial = { policy: "majority" as const, nodes: [] };
  const byName = (x: string, y: string) => (x < y ? -1 : 1);
  for (const a of RULESETS)
    for (const b of RULESETS) {
      if (sameRuleset(a, b)) continue;
      const points = [null, ...timelineTree(a, b)];
      for (let code = 0; code < points.length ** 4; code++) {
        const nodePoints = [0, 1, 2, 3].map(
          (i) => points[Math.floor(code / points.length ** i) % points.length] ?? null,
        );
        const answers = nodePoints.flatMap((point, i) => (point === null ? [] : [answer(i, point, true)]));
        if (answers.length === 0) continue;
        // A non-voter counts no more than a node that did not respond.
        const withNonVoter = answers.map((a, i) => ({ ...a, voter: i > 0 }));
        const others = nodePoints.map((point, i) => (`n${i}` === answers[0]?.id ? null : point));
        if (decide(withNonVoter, initial, byName).ok !== possiblePromotions(others).length > 0)
          throw new Error(JSON.stringify(code));
        cases++;
        const allowed = possiblePromotions(nodePoints);
        const decision = decide(answers, initial, byName);
        const what = () =>
          JSON.stringify({ a, b, standing: nodePoints, decision }, (_, v) => (typeof v === "bigint" ? `${v}` : v));
        if (decision.ok !== allowed.length > 0) throw new Error(what());
        if (!decision.ok) continue;
        elected++;
        const { candidate, position, recruited, rulesInForce: effectiveRulesets, catchUpFrom } = decision.proposal;
        const own = allowed.find(
          (x) =>
            `n${x.candidate}` === candidate &&
            x.set === bitsOf(recruited) &&
            x.effective.length <= effectiveRulesets.length,
        );
        if (own?.point.position !== position || own.holdsIt !== (catchUpFrom === null)) throw new Error(what());
        const able = allowed.some((x) => x.holdsIt && x.set === own.set && x.effective.length === own.effective.length);
        if (able && catchUpFrom !== null) throw new Error(`no catch-up is needed: ${what()}`);
        const newer = allowed.some(
          ({ point: p }) =>
            p.position.timeline > position.timeline ||
            (p.position.timeline === position.timeline && p.position.lsn > position.lsn),
        );
        if (newer) throw new Error(`a higher position was possible: ${what()}`);
      }
    }
  process.stdout.write(`exhaustive: ${cases} recruitments over a timeline tree, ${elected} with a leader\n`);
  expect(elected).toBeGreaterThan(1000);
}, 300_000);
