import { expect, onTestFinished, test, vi } from "vitest";
import { asUser, switchUserPermanently } from "../../../../src/platform/process/switch_user.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";

const USER = { name: "postgres", uid: 4711, gid: 4711 };

function refuseWith(error: Error): void {
  const spy = vi.spyOn(process as unknown as { initgroups(): void }, "initgroups").mockImplementation(() => {
    throw error;
  });
  onTestFinished(() => spy.mockRestore());
}

test("a failure to set the groups is passed on, and nothing runs as root", NEEDS_LINUX, () => {
  const error = new Error("EPERM, Operation not permitted");
  refuseWith(error);
  const action = vi.fn();
  expect(() => asUser(USER, action)).toThrow(error);
  expect(() => switchUserPermanently(USER)).toThrow(error);
  expect(action).not.toHaveBeenCalled();
});
