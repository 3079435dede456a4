/** Follows docs/operations/major-upgrade.md#kubernetes-and-docker under writes. The tests of a suite build on each other. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { describe, expect, onTestFinished, test } from "vitest";
import { ROOT } from "../../../../packaging/tools.js";
import type { UPGRADE_STEPS } from "../../../../src/features/upgrade/service/coordinator.js";
import { findMinio } from "../../../cluster/harness/s3_server.js";
import { firstSkip, skipUnless } from "../../../support/runner/skip.js";
import { blocks } from "../../hosts/manual.js";
import { attempt, eventually, run } from "./commands.js";
import { expectNoLoss, NEEDS_KUBERNETES, sharedTestbed } from "./fixture.js";
import { imageValues, type Release, TIMEOUT } from "./release.js";
import { startS3Pod } from "./s3_pod.js";
import { type Testbed, VALUES } from "./testbed.js";

const NEW_IMAGE = process.env.QUORATE_TEST_KUBERNETES_NEW_IMAGE ?? "";
const NEEDS_IMAGES = firstSkip(
  NEEDS_KUBERNETES,
  skipUnless(NEW_IMAGE !== "", "QUORATE_TEST_KUBERNETES_NEW_IMAGE is not set, see design/testing.md"),
);
const [OLD, NEW] = [15, 18];
const PODS = ["pg-0", "pg-1", "pg-2"];
const UPGRADE = ["quorate", "upgrade", `--to=${NEW}`, "--without-backup", "--yes"];
const [, , ROLL_OUT = "", REHEARSE = "", BACK_UP_AND_UPGRADE = "", DROP_OLD_VERSION = ""] = blocks(
  "docs/operations/major-upgrade.md",
  "Kubernetes",
  "sh",
);

async function follow(release: Release, commands: string): Promise<string> {
  const inNamespace = ["helm", "kubectl"].map((tool) => `${tool}() { command ${tool} -n ${release.namespace} "$@"; }`);
  const script = [`cd "$1"; TAG=$2`, ...inNamespace, commands].join("\n");
  const output = await run(["bash", "--norc", "-euc", script, "bash", ROOT, imageValues(NEW_IMAGE).tag]);
  release.values = JSON.parse(await run(release.command("helm", "get", "values", "pg", "-o", "json")));
  return output;
}

const sql = async (release: Release, text: string) =>
  (await run(release.exec("pg-0", "quorate", "psql", "--", "-qAtc", text))).trim();

/** Runs a shell command in the data directory of each pod. */
const inDataDirs = (release: Release, script: string) =>
  Promise.all(PODS.map((pod) => run(release.exec(pod, "sh", "-ec", `cd /var/lib/quorate/node/pgdata; ${script}`))));

async function expectVersion(testbed: Testbed, major: number): Promise<void> {
  const { release } = testbed;
  await release.untilHealthy();
  expect((await inDataDirs(release, "cat PG_VERSION")).map(Number)).toEqual(PODS.map(() => major));
  await testbed.untilReplicated();
}

async function rollOutUpgradeImage(testbed: Testbed): Promise<void> {
  const { release } = testbed;
  if (JSON.stringify(release.values.image).includes("-upgrade")) return;
  await expectNoLoss(testbed, { errorFree: true }, async () => void (await follow(release, ROLL_OUT)));
  await expectVersion(testbed, OLD);
}

async function expectRefused(release: Release, change: () => Promise<unknown>): Promise<void> {
  const template = () => release.kubectl("get", "statefulset/pg", "-o", "jsonpath={.spec.template}");
  const before = await template();
  await expect(change()).rejects.toThrow("pg-validate");
  expect(await release.kubectl("logs", "job/pg-validate")).toContain("postgres_not_installed");
  expect(await template()).toBe(before);
}

async function loseClaim(testbed: Testbed, major: number): Promise<void> {
  const { release } = testbed;
  await expectNoLoss(testbed, { errorFree: true }, async () => {
    await release.kubectl("delete", "pvc/data-pg-1", "pod/pg-1", TIMEOUT);
  });
  await expectVersion(testbed, major);
}

/** Starts an upgrade, and deletes a pod when the leader logs this step. */
async function deleteDuring(testbed: Testbed, step: keyof typeof UPGRADE_STEPS, victim: "leader" | "follower") {
  const { release } = testbed;
  const { status } = await release.untilHealthy();
  const leader = status.leader!;
  const [follower, other] = PODS.filter((pod) => pod !== leader);
  const [kubectl, ...args] = release.command("kubectl", "logs", leader, "--follow", "--tail=0");
  const log = spawn(kubectl, args, { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void log.kill());
  const reached = (async () => {
    for await (const line of createInterface(log.stdout)) if (line.includes(`"step":"${step}"`)) return null;
    throw new Error(`the log of ${leader} has ended before the step ${step}`);
  })();
  await expectNoLoss(testbed, { errorFree: false }, async () => {
    const command = attempt(release.exec(other!, ...UPGRADE));
    expect(await Promise.race([reached, command])).toBeNull();
    await release.kubectl("delete", "pod", victim === "leader" ? leader : follower!, TIMEOUT);
    await command;
  });
}

const minio = findMinio();

describe("a major upgrade", firstSkip(NEEDS_IMAGES, skipUnless(minio !== null, "MinIO is not installed")), () => {
  const testbed = sharedTestbed({ ...VALUES, commitGuard: true }, "-major", async (release) => {
    await release.markSpent();
    const { values } = await startS3Pod(release, minio!);
    release.values = { ...release.values, backup: { ...values, schedule: "off" } };
    await release.install();
    await sql(release, "create table kept as select generate_series(1, 1000) as n; checkpoint");
  });

  test("major-refused: the image of the new version alone replaces no pod", () => {
    const { release } = testbed();
    return expectRefused(release, () => release.upgrade({ image: imageValues(NEW_IMAGE) }));
  });

  test("major-claim-before: with the upgrade image, an empty pod takes the old version", async () => {
    await rollOutUpgradeImage(testbed());
    await loseClaim(testbed(), OLD);
  });

  test("major-downtime: the pods and their files stay, and clients of the pooler get no error", async () => {
    const { release } = testbed();
    await rollOutUpgradeImage(testbed());
    await release.untilRolledOut("deployment/pg-pooler");
    const inodes = async () =>
      inDataDirs(release, `stat -c %i ${await sql(release, "select pg_relation_filepath('kept')")}`);
    const pods = async () => (await release.untilHealthy()).pods.map(({ uid, restarts }) => ({ uid, restarts }));
    const before = [await inodes(), await pods()];
    await follow(release, REHEARSE);

    const { routes, lost } = await testbed().observe(async () => void (await follow(release, BACK_UP_AND_UPGRADE)));
    for (const [route, { downtimeMs, acknowledged, errors }] of Object.entries(routes))
      process.stderr.write(
        `${route}: write downtime ${(downtimeMs / 1000).toFixed(1)} s, ${acknowledged} rows, ${errors.length} errors\n`,
      );
    expect([lost, routes.pooler?.errors]).toEqual([[], []]);
    await expectVersion(testbed(), NEW);
    expect([await inodes(), await pods()]).toEqual(before);
    expect(await release.kubectl("get", "events", "--field-selector=reason=Unhealthy")).not.toContain("Liveness");
    expect(await sql(release, "show shared_preload_libraries")).toContain("quorate_commit_guard");
    await run(release.exec("pg-0", "quorate", "backup", "verify"));
  });

  test("major-claim-after: with the upgrade image, an empty pod takes the new version", () =>
    loseClaim(testbed(), NEW));

  test("major-new-image: helm upgrade removes the old version", async () => {
    const { release } = testbed();
    await expectNoLoss(testbed(), { errorFree: true }, async () => void (await follow(release, DROP_OLD_VERSION)));
    await run(release.command("helm", "test", "pg", TIMEOUT));
    await run(release.exec("pg-0", "quorate", "backup", "now"));
  });
});

describe("faults of a major upgrade", NEEDS_IMAGES, () => {
  const testbed = sharedTestbed(
    { ...VALUES, pooler: { ...VALUES.pooler, replicas: 1 } },
    "-major-faults",
    async (release) => {
      await release.markSpent();
      await release.install();
    },
  );

  test.each(["follower", "leader"] as const)(
    "major-deleted-before: without the %s's pod, the cluster returns to the old version",
    async (victim) => {
      await rollOutUpgradeImage(testbed());
      await deleteDuring(testbed(), "stop_standbys", victim);
      await expectVersion(testbed(), OLD);
    },
  );

  test("major-deleted-after: without the leader's pod, the upgrade is completed", async () => {
    await rollOutUpgradeImage(testbed());
    await deleteDuring(testbed(), "decide", "leader");
    await expectVersion(testbed(), NEW);
    await run(testbed().release.exec("pg-0", ...UPGRADE));
  });

  test("major-rollback: Helm refuses the old image, and without its check one pod waits", async () => {
    const { release } = testbed();
    const rollBack = (revision: string, ...options: string[]) =>
      run(release.command("helm", "rollback", "pg", revision, ...options, TIMEOUT));
    await expectRefused(release, () => rollBack("1"));
    await rollBack("2");
    const control = () =>
      run(release.exec("pg-2", "stat", "-c", "%i", "/var/lib/quorate/node/pgdata/global/pg_control"));
    const before = await control();

    await expectNoLoss(testbed(), { errorFree: false }, async () => {
      await rollBack("1", "--no-hooks");
      const message = "jsonpath={.status.containerStatuses[0].lastState.terminated.message}";
      await eventually("the refusal of pg-2", async () =>
        assert.match(await release.kubectl("get", "pod/pg-2", "-o", message), /postgres_not_installed/),
      );
      await testbed().writer.untilAcknowledged(await testbed().writer.now());
      await rollBack("2");
      await release.untilRolledOut("statefulset/pg");
    });
    await expectVersion(testbed(), NEW);
    expect(await control()).toBe(before);
  });
});
