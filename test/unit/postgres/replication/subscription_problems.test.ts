import { expect, it } from "vitest";
import { isOnlyWarning } from "../../../../src/core/messages/status_codes.js";
import { subscriptionProblems } from "../../../../src/postgres/replication/subscription_problems.js";

const subscription = (name: string, synchronous_commit: string, is_guarded = false) => ({
  name,
  database: "shop",
  synchronous_commit,
  is_guarded,
});
const problemCodes = (value: string, isGuarded = false) =>
  subscriptionProblems([subscription("s", value, isGuarded)]).map(({ code }) => code);

it("with the commit guard, only an explicitly lower level can lose rows", () => {
  for (const value of ["off", "OFF", "false", "no", "0", "on", "remote_apply"])
    expect(problemCodes(value, true)).toEqual([]);
  for (const value of ["local", "remote_write", "of later versions"])
    expect(problemCodes(value, true)).toEqual(["subscription_loses_rows"]);
});

it("a subscription that confirms before quorum commit degrades the cluster; otherwise it is a warning", () => {
  expect(subscriptionProblems([])).toEqual([]);
  const [unsafe, warning] = subscriptionProblems([
    ...[subscription("a", "off"), subscription("b", "on"), subscription("c", "local")],
  ]);
  expect(unsafe?.text).toContain("a (shop), c (shop)");
  expect(isOnlyWarning(unsafe ?? {})).toBe(false);
  expect(warning?.text).toContain("b (shop)");
  expect(isOnlyWarning(warning ?? {})).toBe(true);
});

it("recognizes every synchronous_commit value and treats unknown ones as unsafe", () => {
  for (const value of ["on", "ON", "true", "yes", "1", "remote_apply"])
    expect(problemCodes(value)).toEqual(["subscription_may_lose_rows"]);
  for (const value of ["off", "false", "no", "0", "local", "remote_write", "of later versions"])
    expect(problemCodes(value)).toEqual(["subscription_loses_rows"]);
});

it("a migration's subscription is reported only as a migration in progress", () => {
  expect(subscriptionProblems([subscription("quorate_move_16384", "off")]).map(({ code }) => code)).toEqual([
    "move_under_way",
  ]);
});
