import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { baseBackup } from "../../../../src/postgres/clone/base_backup.js";
import { CloneJob, type CloneJobOptions, UNLIMITED } from "../../../../src/postgres/clone/clone_job.js";

vi.mock("../../../../src/postgres/clone/base_backup.js");

test("a base backup is reported as stalled while no data arrives, but not during its checkpoint", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  vi.mocked(baseBackup).mockImplementation(async ({ signal }) => {
    if (signal !== undefined) await once(signal, "abort");
    throw new Error("cancelled");
  });
  let isStalled = false;
  const options: Partial<CloneJobOptions> = {
    limits: UNLIMITED,
    major: () => 15,
    report: (report) => {
      if (report.kind === "work_observed") isStalled = report.stalled;
    },
  };
  const job = new CloneJob(options as CloneJobOptions);
  void job.run(async () => ({ source: { credentials: {} }, buildOtherwise: async () => null }) as never);
  await vi.advanceTimersByTimeAsync(0);
  const stalledAfter = async (phase: "waiting_for_checkpoint" | "copying", seconds: number) => {
    vi.mocked(baseBackup).mock.lastCall?.[0].onProgress?.({ phase, receivedBytes: 0, totalBytes: null });
    await vi.advanceTimersByTimeAsync(seconds * 1000);
    return isStalled;
  };
  expect(await stalledAfter("waiting_for_checkpoint", 300)).toBe(false);
  expect(await stalledAfter("copying", 40)).toBe(true);
  expect(await stalledAfter("copying", 20)).toBe(false);
  await job.stop();
});
