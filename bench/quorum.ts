import { parseArgs } from "node:util";
import { enforcementFor } from "../src/core/quorum/enforcement.js";
import { quorumLsn } from "../src/core/quorum/policy.js";
import { blocks, missingFor } from "../src/core/quorum/sufficiency.js";
import type { EffectiveRulesets } from "../src/core/ruleset/effective_rulesets.js";
import type { Policy } from "../src/core/ruleset/policy.js";
import type { Member, NodeId, Ruleset } from "../src/core/ruleset/ruleset.js";
import { heldUntilMs } from "../src/core/term/lease_held.js";
import type { Lsn } from "../src/core/wal/lsn.js";
import { spareFollowers, tolerableFailures } from "../src/runtime/fault_tolerance.js";
import { quantile } from "./statistics.js";

/**
 * Measures the policy computations that the leader runs on every poll of its followers, and those that `status` runs.
 */

const HELP = `Usage: npm run -s bench:quorum

Prints the CPU time of durability policy computations in microseconds: the median of many batches, and the
slowest batch. Computations marked "first" use a ruleset that is not cached yet.

  -o json      print one JSON object
  -h, --help
`;

const zones2 = { spread: "zone", at_least: 2 };
const POLICIES: Readonly<Record<string, (members: readonly Member[]) => Policy>> = {
  majority: () => "majority",
  "acks in 2 zones": () => zones2,
  "nested, 4 rules": () => ({ all: ["majority", { any: [zones2, { at_least: 2, of: { same: "zone" } }] }] }),
  "distinct weights": (members) => ({
    weight: Object.fromEntries(members.map(({ id }, i) => [id, i + 1])),
    at_least: Math.ceil((members.length * (members.length + 1)) / 4),
  }),
};

interface Result {
  readonly question: string;
  readonly nodes: number;
  readonly policy: string;
  readonly median_us: number;
  readonly max_us: number;
}

function createMembers(nodes: number): Member[] {
  return Array.from({ length: nodes }, (_, i) => {
    const id = `n${String(i + 1).padStart(2, "0")}`;
    return { id, incarnation: `${id}-a`, labels: { zone: "abc"[i % 3] ?? "a" }, eligible: true };
  });
}

/** Cached computations get a new ruleset on each call. Those that the leader repeats reuse the same one. */
function computations(
  nodes: number,
  policy: Policy,
  members: readonly Member[],
): Readonly<Record<string, () => unknown>> {
  const newRuleset = (): Ruleset => ({ policy, cohort: [...members] });
  const ids: NodeId[] = members.map(({ id }) => id);
  const [leader = ""] = ids;
  const rulesets = [newRuleset()];
  const live = Object.fromEntries(members.map((m) => [m.id, m.incarnation]));
  const flushed = new Map(ids.map((id, i): [NodeId, Lsn] => [id, 0x5_0000_0000n + BigInt((i * 7919) % 101)]));
  const half = ids.slice(0, Math.ceil(nodes / 2) - 1);
  const effective = (ruleset: Ruleset): EffectiveRulesets => {
    const number = { term: 2n, subterm: 0 };
    return {
      decided: ruleset,
      decidedNumber: number,
      base: { number, ruleset, writtenBy: leader },
      newest: ruleset,
      newestNumber: number,
      newestDecided: true,
      pending: [],
      effectiveRulesets: [ruleset],
      all: [ruleset],
      forceRemovedBy: null,
    };
  };
  const granted = Object.fromEntries(members.map((m, i) => [m.id, { incarnation: m.incarnation, untilMs: i }]));
  return {
    "quorum LSN": () => quorumLsn(rulesets, leader, flushed, live),
    "sync names, first": () => enforcementFor([newRuleset()], leader, live),
    "sync names, 1 down, first": () => enforcementFor([newRuleset()], leader, live, ids.slice(2)),
    "missing votes": () => missingFor([newRuleset()], new Set(half)),
    "tolerated failures": () => tolerableFailures([newRuleset()], ids, () => false),
    "spare followers": () => spareFollowers(effective(newRuleset()), leader, ids),
    "blocking refusals": () => blocks(newRuleset(), new Set(half)),
    "lease expiry": () => heldUntilMs([newRuleset()], { id: leader, incarnation: `${leader}-a` }, granted),
  };
}

const WARM_US = 50_000;
const BATCHES = 31;
/** The duration of a batch, long enough for the resolution of the kernel's CPU clock. */
const BATCH_US = 1000;

/** Measures CPU time, so that other processes do not affect the result. */
function measure(compute: () => unknown): Pick<Result, "median_us" | "max_us"> {
  const timed = (times: number) => {
    const from = process.cpuUsage();
    for (let i = 0; i < times; i++) compute();
    const { user, system } = process.cpuUsage(from);
    return (user + system) / times;
  };
  // Warm up, so that V8 optimizes the code.
  let times = 1;
  for (let spentUs = 0; spentUs < WARM_US; ) {
    const each = Math.max(0.1, timed(times));
    spentUs += each * times;
    times = Math.max(1, Math.ceil(BATCH_US / each));
  }
  const batches = Array.from({ length: BATCHES }, () => timed(times));
  const rounded = (us: number | null) => Number((us ?? 0).toPrecision(2));
  return { median_us: rounded(quantile(batches, 0.5)), max_us: rounded(quantile(batches, 1)) };
}

const { values } = parseArgs({
  options: { output: { type: "string", short: "o" }, help: { type: "boolean", short: "h" } },
});
if (values.help) {
  process.stdout.write(HELP);
  process.exit(0);
}
const results: Result[] = [];
for (const nodes of [3, 7, 25])
  for (const [name, policyOf] of Object.entries(POLICIES)) {
    const members = createMembers(nodes);
    for (const [question, compute] of Object.entries(computations(nodes, policyOf(members), members)))
      results.push({ question, nodes, policy: name, ...measure(compute) });
  }
if (values.output === "json") process.stdout.write(`${JSON.stringify({ results })}\n`);
else {
  process.stdout.write(`${"computation".padEnd(28)}${"policy".padEnd(26)}nodes    median µs   slowest µs\n`);
  for (const { question, policy, nodes, median_us, max_us } of results.sort((a, b) =>
    a.question < b.question ? -1 : 1,
  ))
    process.stdout.write(
      `${question.padEnd(28)}${policy.padEnd(26)}${String(nodes).padStart(5)} ${String(median_us).padStart(12)} ${String(max_us).padStart(12)}\n`,
    );
}
