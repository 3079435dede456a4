import { expect, it } from "vitest";
import { parse } from "yaml";
import { validateRuleset } from "../../../../src/core/quorum/validate_ruleset.js";
import { readPolicy } from "../../../../src/core/ruleset/read_policy.js";
import { readPolicyArgument } from "../../../../src/features/membership/command/policy.js";
import { member } from "../rulesets.js";

const members = ["a", "b", "c", "d"].map((zone, i) => ({ ...member(`n${i + 1}`), labels: { zone, rack: zone } }));

/** Pairs of an invalid configuration value and the policy suggested for it. */
const SUGGESTIONS: readonly (readonly [written: string, policy: string])[] = [
  ...["async", "asynchronous", "none", "off", "local", "false", "0", "1", "-1", "2.5", "{ synchronous_mode: off }"].map(
    (written) => [written, "{ at_least: 2 }"] as const,
  ),
  ...["sync", "on", "true", "quorum", "remote_apply", "remote_write", "raft", "{ synchronous_mode: quorum }"].map(
    (written) => [written, "majority"] as const,
  ),
  ...["cross_cell", "cross-cell", "multi_cell"].map((written) => [written, "other_zone"] as const),
  ...["2", '"2"', "AT_LEAST_2", "2 of 3", "{ copies: 2 }", "{ quorum: 2 }"].map(
    (written) => [written, "{ at_least: 2 }"] as const,
  ),
  // These forms count only the standbys.
  ...["first 1", "ANY 1 (*)", "1 (n2, n3)", '"*"', "{ first: 1 }", "{ number_sync_standbys: 1 }"].map(
    (written) => [written, "{ at_least: 2 }"] as const,
  ),
  ...["any 2", "ANY 2 (n1, n2, n3)", "{ any: 2, of: [n1, n2] }", "{ synchronous_node_count: 2 }"].map(
    (written) => [written, "{ at_least: 3 }"] as const,
  ),
  ["{ method: any, number: 2 }", "{ at_least: 3 }"],
  ["MULTI_CELL_AT_LEAST_3", "{ zones: 3 }"],
  ["{ rack: 2 }", "{ label: rack, at_least: 2 }"],
  ["rack:2", "{ label: rack, at_least: 2 }"],
  ["[n1, n2]", "{ all: [{ at_least: 2 }, { at_least: 1, of: [n1, n2] }] }"],
  ["{ all: [n1, n2] }", "{ all: [{ at_least: 2 }, { at_least: 2, of: [n1, n2] }] }"],
  ["{ at_least: 0, of: [n2] }", "{ all: [{ at_least: 2 }, { at_least: 1, of: [n2] }] }"],
  ["{ at_least: 0, of: { zone: b } }", "{ all: [{ at_least: 2 }, { at_least: 1, of: { zone: b } }] }"],
];

it.each(SUGGESTIONS)("the hint for %s is %s", { tags: ["wording"] }, (written, suggested) => {
  const refused = readPolicy(parse(written));
  if (refused.ok) return expect.unreachable("expected an invalid policy");
  expect(refused.message).toMatch(/^[^;]+; use /);
  expect(refused.message.split("; use ")[1]?.replace(/ to require a copy on .*/, "")).toBe(suggested);
  // The command line gives the same hint, with or without braces.
  expect(() => readPolicyArgument(written.replaceAll('"', ""))).toThrow(`; use ${suggested}`);
});

it.each(SUGGESTIONS)("%s is rejected, and four nodes can satisfy the suggested %s", (written, suggested) => {
  const refused = readPolicy(parse(written));
  expect(refused).toMatchObject({ ok: false, message: expect.stringContaining(suggested) });
  const read = readPolicy(parse(suggested));
  if (!read.ok) return expect.unreachable(read.message);
  expect(validateRuleset({ policy: read.policy, members })).toBeNull();
});

it("lists all valid forms for an unrecognized value", { tags: ["wording"] }, () => {
  for (const written of ["", "n2", "any", "{}", "[]", "{ foo: bar }", "{ toString: 1 }", "constructor"])
    expect(readPolicy(parse(written))).toMatchObject({
      ok: false,
      message: expect.stringContaining("use majority, all"),
    });
});
