import { expect, onTestFinished, test, vi } from "vitest";
import type { Problem } from "../../../src/core/messages/postgres_facts.js";
import { Consumers } from "../../../src/postgres/monitoring/consumers.js";
import type { Instance } from "../../../src/postgres/server/instance.js";

test("a check that does not end is reported until it has ended", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const problems = new Map<string, readonly Problem[]>();
  const codes = () => [...problems.values()].flat().map(({ code }) => code);
  const consumers = new Consumers({
    self: "n2",
    start: { hba: { replicationUser: "replicator" } },
    shutdownSignal: new AbortController().signal,
    leaderHistory: () => null,
    reportProblems: (source: string, reported: readonly Problem[]) => void problems.set(source, reported),
  } as unknown as ConstructorParameters<typeof Consumers>[0]);
  let finishOpening = (_session: object) => {};
  const open = vi.fn(() => new Promise((resolve) => (finishOpening = resolve)));
  const instance = { open, lost: null } as unknown as Instance;

  consumers.check(instance, "leader");
  await expect.poll(() => open.mock.calls.length).toBe(1);
  vi.advanceTimersByTime(60_000);
  consumers.check(instance, "leader");
  expect(codes()).toEqual([]);

  vi.advanceTimersByTime(240_000);
  consumers.check(instance, "leader");
  expect(codes()).toEqual(["slots_not_kept"]);
  expect(open).toHaveBeenCalledOnce();

  finishOpening({ alive: true });
  await expect.poll(codes).toEqual([]);
});
