import { expect, test, vi } from "vitest";
import { isTimeout } from "../../../../src/postgres/monitoring/connect_probe.js";
import {
  ABANDONED_MAX,
  BackendBudget,
  type Priority,
  SESSIONS_MAX,
} from "../../../../src/postgres/session/backend_budget.js";

/** A server on which logins to `locked` wait until `unlock`. */
function server() {
  const budget = new BackendBudget();
  const state = { backends: 0, unlock: () => {} };
  const lock = new Promise<void>((resolve) => {
    state.unlock = resolve;
  });
  const login = (target: string, priority: Priority) => {
    const open = async () => {
      state.backends++;
      if (target.startsWith("locked")) await lock;
    };
    const close = () => state.backends--;
    return budget.login({ target, priority, timeoutMs: 1, open, close }).then(close);
  };
  return { budget, state, lock, login };
}

test("an abandoned login blocks optional logins to its database only, until it ends", async () => {
  const { state, login } = server();
  await expect(login("locked", "optional")).rejects.toSatisfy(isTimeout);
  await expect(login("locked", "optional")).rejects.toThrow(expect.objectContaining({ code: "LOGIN_BLOCKED" }));
  await login("other", "optional");
  expect(state.backends).toBe(1);
  state.unlock();
  await vi.waitFor(() => login("locked", "optional"));
  expect(state.backends).toBe(0);
});

test.each([
  ["optional", (n: number) => `locked ${n}`],
  ["essential", () => "locked"],
] as const)("repeated %s logins leave few backends, and block no essential one elsewhere", async (priority, target) => {
  const { state, login } = server();
  for (let n = 0; n < 6; n++) await expect(login(target(n), priority)).rejects.toThrow();
  expect(state.backends).toBe(ABANDONED_MAX);
  await login("other", "essential");
});

test("sessions beyond the limit wait, and delay no other priority", async () => {
  const { budget, state, lock } = server();
  const work = vi.fn(() => lock.then(() => Promise.reject(new Error("failed"))));
  const all = Promise.allSettled(Array.from({ length: 6 }, () => budget.withinLimit("optional", work)));
  await budget.withinLimit("normal", async () => undefined);
  expect(work).toHaveBeenCalledTimes(SESSIONS_MAX.optional);
  state.unlock();
  await all;
  expect(work).toHaveBeenCalledTimes(6);
});
