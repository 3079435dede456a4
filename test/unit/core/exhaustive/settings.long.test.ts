import { describe, expect, it } from "vitest";
import { enforcementFor } from "../../../../src/core/quorum/enforcement.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import {
  bitsOf,
  everyMembership,
  everyPerLeader,
  everyPolicy,
  everyRulesetOver,
  memberNamed,
  ZONE_POLICIES,
} from "./memberships.js";
import { count, Oracle, released, subsets } from "./oracle.js";

/**
 * One `ANY need (followers)`. `accepts[i]` is whether PostgreSQL releases a commit that the i-th set of followers has.
 */
interface Setting {
  readonly need: number;
  readonly followers: number;
  readonly accepts: readonly boolean[];
}

const SETTINGS = new Map<number, Setting[]>();

function settingsOver(all: number): Setting[] {
  const known = SETTINGS.get(all);
  if (known !== undefined) return known;
  const settings = subsets(all).flatMap((followers) =>
    Array.from({ length: count(followers) }, (_, i) => ({
      need: i + 1,
      followers,
      accepts: subsets(all).map((acknowledged) => released(i + 1, followers, acknowledged)),
    })),
  );
  SETTINGS.set(all, settings);
  return settings;
}

function check(rulesets: readonly Ruleset[], leader: number): "exact" | "stricter" | "none" {
  const oracles = rulesets.map((r) => new Oracle(r));
  const all = oracles.reduce((bits, o) => bits | o.members, 0) & ~(1 << leader);
  const truth = subsets(all).map((set) => oracles.every((o) => o.holds(leader, set | (1 << leader))));
  const settings = settingsOver(all);
  const implying = settings.filter((s) => s.accepts.every((released, i) => !released || truth[i]));
  const exactOnes = implying.filter((s) => truth.every((holds, i) => !holds || s.accepts[i]));
  const enforcement = enforcementFor(rulesets, `n${leader}`);
  const fail = (what: string): never => {
    throw new Error(`${what}: ${JSON.stringify({ rulesets, leader, found: enforcement })}`);
  };
  // Without followers, the setting names the leader's self-ack.
  if (all === 0)
    return enforcement.ok === truth[0] ? "none" : fail("the last member must lead alone if the policy allows it");
  if (enforcement.ok !== implying.length > 0) fail("a setting that implies the policy must be found if one exists");
  if (!enforcement.ok) return "none";
  const { need, followers, exact } = enforcement.rule;
  const chosen = settings.find((s) => s.need === need && s.followers === bitsOf(followers));
  if (chosen === undefined || !implying.includes(chosen)) fail("the setting must imply the policy");
  // Exact means that a set of followers releases a commit if and only if it satisfies the policy.
  if (exact !== exactOnes.length > 0) fail("the setting must be reported as exact if and only if an exact one exists");
  if (exact && chosen !== undefined && !exactOnes.includes(chosen)) fail("exact");
  return exact ? "exact" : "stricter";
}

function tally(): Record<"exact" | "stricter" | "none", number> {
  return { exact: 0, stricter: 0, none: 0 };
}

describe("synchronous_standby_names compared with the policy for every set of acks", () => {
  it("matches for every membership of up to six nodes, every policy, and member and non-member leaders", () => {
    const counts = tally();
    for (const members of everyMembership(6))
      for (const policy of [...everyPolicy(members.length), ...ZONE_POLICIES])
        for (let leader = 0; leader <= members.length; leader++) counts[check([{ policy, members }], leader)]++;
    process.stdout.write(`exhaustive: settings for one ruleset: ${JSON.stringify(counts)}\n`);
    expect(counts.exact).toBeGreaterThan(1000);
    expect(counts.none).toBeGreaterThan(0);
  });

  it("compiles per-leader quorums exactly where `ANY k` can express them, and never more weakly", () => {
    const counts = tally();
    for (const size of [2, 3, 4, 5, 6])
      for (const policy of everyPerLeader(size)) {
        const members = Array.from({ length: size }, (_, n) => memberNamed(`n${n}`, "a", true));
        for (let leader = 0; leader <= size; leader++) counts[check([{ policy, members }], leader)]++;
      }
    process.stdout.write(`exhaustive: settings for quorums per leader: ${JSON.stringify(counts)}\n`);
    expect(Math.min(counts.exact, counts.stricter, counts.none)).toBeGreaterThan(0);
  });

  it("matches for every pair of rulesets over three nodes of any eligibility or four eligible nodes", () => {
    const counts = tally();
    for (const [universe, eligibilities] of [
      [3, "mixed"],
      [4, "all"],
    ] as const) {
      const rulesets = everyRulesetOver(universe, eligibilities);
      for (const old of rulesets)
        for (const next of rulesets)
          for (let leader = 0; leader < universe; leader++) counts[check([old, next], leader)]++;
    }
    process.stdout.write(`exhaustive: settings for two rulesets at once: ${JSON.stringify(counts)}\n`);
    expect(Math.min(counts.exact, counts.stricter, counts.none)).toBeGreaterThan(0);
  });

  it("finds no setting for a ruleset without members", () => {
    expect(check([{ policy: { at_least: 1 }, members: [] }], 0)).toBe("none");
  });
});
