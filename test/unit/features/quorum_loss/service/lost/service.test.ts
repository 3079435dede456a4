import { expect, onTestFinished, test, vi } from "vitest";
import { LostService } from "../../../../../../src/features/quorum_loss/service/lost/service.js";
import { JobRegistry } from "../../../../../../src/sidecar/node/jobs.js";
import { tempDir } from "../../../../../support/temp_dir.js";

test("a command that waits for a save receives its cancellation, and can start it again", async () => {
  const jobs = new JobRegistry("n1", vi.fn());
  // The save waits for PostgreSQL to start.
  const postgres = { finalPosition: null, data: "present", fault: null };
  const state = { durable: { incarnation: "old", forceRemoved: true }, volatile: { postgres } };
  const lost = new LostService({ node: { id: "n1", data_dir: await tempDir() }, core: { state }, jobs } as never);
  onTestFinished(() => lost.close());
  const save = () => lost.handle({ kind: "save", incarnation: "old" } as never);

  expect(await save()).toMatchObject({ kind: "working" });
  expect(await jobs.cancel(jobs.status()[0]!.job)).toMatchObject({ takenBack: true });
  expect(await save()).toMatchObject({ kind: "refused", code: "cancelled" });
  expect(await save()).toMatchObject({ kind: "working" });
});
