import { expect, test, vi } from "vitest";
import { Duties } from "../../../../src/platform/duties.js";
import { Consumers } from "../../../../src/postgres/monitoring/consumers.js";
import type { Instance } from "../../../../src/postgres/server/instance.js";

test("a check that does not end is reported, and no second one starts", async () => {
  const duties = new Duties(vi.fn());
  const codes = () => duties.all.filter(({ overdue }) => overdue !== null).map(({ spec }) => spec.code);
  const consumers = new Consumers({
    self: "n2",
    start: { hba: { replicationUser: "replicator" } },
    shutdownSignal: new AbortController().signal,
    duties,
    setSlotProblems: vi.fn(),
    reportProblems: vi.fn(),
  } as unknown as ConstructorParameters<typeof Consumers>[0]);
  const open = vi.fn(() => new Promise(() => undefined));
  const instance = { open, lost: null } as unknown as Instance;

  consumers.check(instance, "leader");
  await expect.poll(() => open.mock.calls.length).toBe(1);
  duties.all[0]!.advance(60_000, "leader");
  consumers.check(instance, "leader");
  expect(codes()).toEqual([]);

  duties.all[0]!.advance(240_000, "leader");
  consumers.check(instance, "leader");
  expect(codes()).toEqual(["slots_not_kept"]);
  expect(open).toHaveBeenCalledOnce();
});
