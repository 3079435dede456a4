/** Connects a testbed to vitest. */
import { afterAll, beforeAll, beforeEach, expect, onTestFailed } from "vitest";
import { skipUnless } from "../../../support/runner/skip.js";
import type { ClusterEvent } from "./events.js";
import { IMAGE, NO_IMAGE, Release, type Values } from "./release.js";
import { Testbed } from "./testbed.js";

export const NEEDS_KUBERNETES = skipUnless(IMAGE !== "", NO_IMAGE);

/** Shares one release between the tests of a suite. Prints diagnostics after a failure. */
export function sharedTestbed(values: Values, suffix: string, install: (release: Release) => Promise<void>) {
  let release: Release | undefined;
  let testbed: Testbed | undefined;
  /** Spares the remaining tests their deadlines once the cluster has failed to recover. */
  let broken: unknown;
  let failed = false;
  const printDiagnostics = async () => void process.stderr.write((await release?.diagnostics()) ?? "");

  beforeAll(async () => {
    release = await Release.open(values, suffix);
    try {
      await install(release);
      testbed = await Testbed.start(release);
    } catch (error) {
      await printDiagnostics();
      throw error;
    }
  });
  beforeEach(async () => {
    if (broken !== undefined) throw new Error("the cluster has not recovered from an earlier test", { cause: broken });
    onTestFailed(async () => {
      failed = true;
      await printDiagnostics();
    });
    if (!failed) return;
    try {
      await testbed!.prepare();
      await release!.untilHealthy();
      failed = false;
    } catch (error) {
      broken = error;
      throw error;
    }
  });
  afterAll(async () => {
    await testbed?.writer.stop();
    await release?.remove();
  });
  return () => testbed!;
}

export async function expectEventPasses(testbed: Testbed, event: ClusterEvent): Promise<void> {
  await testbed.prepare(event.poolers);
  const { routes, lost } = await event.run(testbed);
  expect(lost).toEqual([]);
  if (event.errorFree) expect(routes.pooler?.errors).toEqual([]);
}

export function expectNoLoss(
  testbed: Testbed,
  { errorFree }: Pick<ClusterEvent, "errorFree">,
  action: () => Promise<void>,
): Promise<void> {
  const run = () => testbed.observe(() => action().then(() => undefined));
  return expectEventPasses(testbed, { name: "action", errorFree, run });
}
