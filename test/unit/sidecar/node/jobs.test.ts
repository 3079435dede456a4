import { once } from "node:events";
import { expect, test, vi } from "vitest";
import { type Job, JobRegistry } from "../../../../src/sidecar/node/jobs.js";

/** Runs `afterAbort` in a job that has been cancelled. */
async function cancelled(afterAbort: (job: Job) => void) {
  const jobs = new JobRegistry("n1", vi.fn());
  const result = jobs.run("removal", (job) => once(job.signal, "abort").then(() => afterAbort(job)));
  const [error, outcome] = await Promise.all([result.catch((cause) => cause), jobs.cancel(jobs.status()[0]!.job)]);
  expect(jobs.status()).toEqual([]);
  return { error, outcome };
}

test("a cancelled job does not pass its point of no return", async () => {
  expect(await cancelled((job) => job.passPointOfNoReturn("deleting"))).toMatchObject({
    error: { code: "cancelled" },
    outcome: { takenBack: true },
  });
});

test("a job that completes anyway is not reported as cancelled", async () => {
  expect(await cancelled(() => undefined)).toMatchObject({ error: undefined, outcome: { takenBack: false } });
});

test("a job past its point of no return is not aborted", async () => {
  const jobs = new JobRegistry("n1", vi.fn());
  await jobs.run("removal", async (job) => {
    job.passPointOfNoReturn("deleting");
    expect(await jobs.cancel(job.id)).toEqual({ order: "removal", takenBack: false, reason: "deleting" });
    expect(job.signal.aborted).toBe(false);
  });
});
