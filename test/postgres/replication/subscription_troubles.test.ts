import { expect, it } from "vitest";
import { isOnlyWarning } from "../../../src/core/status/cluster_state.js";
import { troublesOfSubscriptions } from "../../../src/postgres/replication/subscription_troubles.js";

const subscription = (name: string, synchronous_commit: string) => ({ name, database: "shop", synchronous_commit });
const told = (value: string) => troublesOfSubscriptions([subscription("s", value)]).map(({ code }) => code);

it("a subscription that confirms before quorum commit degrades the cluster; otherwise it is a warning", () => {
  expect(troublesOfSubscriptions([])).toEqual([]);
  const [loses, may] = troublesOfSubscriptions([
    ...[subscription("a", "off"), subscription("b", "on"), subscription("c", "local")],
  ]);
  expect(loses?.text).toContain("a (shop), c (shop)");
  expect(isOnlyWarning(loses ?? {})).toBe(false);
  expect(may?.text).toContain("b (shop)");
  expect(isOnlyWarning(may ?? {})).toBe(true);
});

it("recognizes every synchronous_commit value and treats unknown ones as unsafe", () => {
  for (const value of ["on", "ON", "true", "yes", "1", "remote_apply"])
    expect(told(value)).toEqual(["subscription_may_lose_rows"]);
  for (const value of ["off", "false", "no", "0", "local", "remote_write", "of later versions"])
    expect(told(value)).toEqual(["subscription_loses_rows"]);
});

it("a migration's subscription is reported only as a migration in progress", () => {
  expect(troublesOfSubscriptions([subscription("quorate_move_16384", "off")]).map(({ code }) => code)).toEqual([
    "move_under_way",
  ]);
});
