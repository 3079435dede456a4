import { expect, onTestFinished, test, vi } from "vitest";
import { HintedError } from "../../../../src/platform/errors.js";
import { asUser, switchUserPermanently } from "../../../../src/platform/process/switch_user.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";

const USER = { name: "postgres", uid: 4711, gid: 4711 };

function refuseWith(error: Error): void {
  const spy = vi.spyOn(process as unknown as { initgroups(): void }, "initgroups").mockImplementation(() => {
    throw error;
  });
  onTestFinished(() => spy.mockRestore());
}

test("a build of Node.js that cannot change its user gets a hint, and runs nothing as root", NEEDS_LINUX, () => {
  refuseWith(new Error("initgroups() disabled: io_uring may be enabled. See CVE-2024-22017."));
  const action = vi.fn();
  expect(() => asUser(USER, action)).toThrow(HintedError);
  expect(() => switchUserPermanently(USER)).toThrow(HintedError);
  expect(action).not.toHaveBeenCalled();
});

test("any other failure is passed on", NEEDS_LINUX, () => {
  const error = new Error("EPERM, Operation not permitted");
  refuseWith(error);
  expect(() => asUser(USER, vi.fn())).toThrow(error);
});
