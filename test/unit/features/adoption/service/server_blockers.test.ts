import { expect, test } from "vitest";
import { pauseStepFor } from "../../../../../src/features/adoption/service/server_blockers.js";

test.each([
  ["Patroni", "patronictl pause --wait; then "],
  ["Patroni heartbeat", "patronictl pause --wait; then "],
  ["repmgrd", "sudo -u postgres repmgr service pause; then "],
  ["pg_autoctl", ""],
])("suggests the pause command of %s, if there is one, before stopping it", (manager, first) => {
  expect(pauseStepFor(manager)).toBe(first);
});
