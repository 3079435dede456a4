import { expect, test } from "vitest";
import { endsItsContainer } from "../../../src/admin/node/startup_checks.js";

/** Each parent above the sidecar, the nearest first, by its number and name. The last one has no parent that it can see. */
test.each<[string, [number, string][], boolean]>([
  ["is process 1 of a container", [], true],
  ["is the child of an init of containers", [[1, "docker-init"]], true],
  [
    "has the image's init and Docker's above it",
    [
      [7, "tini"],
      [1, "docker-init"],
    ],
    true,
  ],
  ["shares the processes of its pod", [[23, "tini"]], true],
  ["was started by systemd", [[1, "systemd"]], false],
  [
    "was started in a terminal",
    [
      [4711, "tini"],
      [4000, "bash"],
      [1, "systemd"],
    ],
    false,
  ],
])("a sidecar that %s", (_, parents, ends) => {
  const parentWith = (pid: number) => {
    const at = parents.findIndex(([number]) => number === pid);
    return { name: parents[at]?.[1] ?? "", ppid: parents[at + 1]?.[0] ?? 0 };
  };
  expect(endsItsContainer(parents[0]?.[0] ?? 0, parentWith)).toBe(ends);
});

test("a test in a terminal or in CI ends no container", () => {
  expect(endsItsContainer()).toBe(false);
});
