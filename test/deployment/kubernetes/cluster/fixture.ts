/** Connects a testbed to vitest. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, onTestFailed } from "vitest";
import { extractCommit } from "../../../cluster/harness/release_build.js";
import { LAST_RELEASE_COMMIT } from "../../../cluster/harness/released.js";
import { skipUnless } from "../../../support/runner/skip.js";
import { run } from "./commands.js";
import type { ClusterEvent } from "./events.js";
import { IMAGE, imageValues, NO_IMAGE, Release, TIMEOUT, type Values } from "./release.js";
import { Testbed } from "./testbed.js";

export const NEEDS_KUBERNETES = skipUnless(IMAGE !== "", NO_IMAGE);

/** Installs the chart of the last release, with the image in QUORATE_TEST_KUBERNETES_RELEASED_IMAGE if that is set. */
export async function installLastRelease(release: Release): Promise<void> {
  await release.markSpent();
  const directory = await mkdtemp(join(tmpdir(), "quorate-chart-"));
  const image = imageValues(process.env.QUORATE_TEST_KUBERNETES_RELEASED_IMAGE || IMAGE);
  try {
    const chart = join(await extractCommit(directory, LAST_RELEASE_COMMIT), "deploy/helm/quorate");
    const install = release.command("helm", "install", "pg", chart, "-f", "-", "--wait", TIMEOUT);
    await run(install, JSON.stringify({ ...release.values, image }));
  } finally {
    await rm(directory, { recursive: true });
  }
}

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
  await testbed.prepare();
  const { routes, lost } = await event.run(testbed);
  expect(lost).toEqual([]);
  if (event.errorFree) expect([routes.pooler?.errors, routes.secret?.errors ?? []]).toEqual([[], []]);
}

export function expectNoLoss(
  testbed: Testbed,
  { errorFree }: Pick<ClusterEvent, "errorFree">,
  action: () => Promise<void>,
): Promise<void> {
  const observe = () => testbed.observe(() => action().then(() => undefined));
  return expectEventPasses(testbed, { name: "action", errorFree, run: observe });
}
