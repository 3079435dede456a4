import assert from "node:assert/strict";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFailed, test } from "vitest";
import { findMinio } from "../../../cluster/harness/s3_server.js";
import { firstSkip, skipUnless } from "../../../support/runner/skip.js";
import { eventually, run } from "./commands.js";
import { NEEDS_KUBERNETES } from "./fixture.js";
import { CHART, Release, TIMEOUT } from "./release.js";
import { startS3Pod } from "./s3_pod.js";

/** The image has no user with this ID. */
const UID = 1_000_680_000;
const VALUES = {
  replicas: 3,
  pooler: { replicas: 1, drainSeconds: 5 },
  podSecurityContext: { runAsUser: UID, runAsGroup: 0, fsGroup: UID },
  // No test here waits for a failover, and a restore must not cause one on a small machine.
  config: { timings: { detect: "8s" } },
};
const ROWS = "select string_agg(n::text, ',' order by n) from orders";

const quorate = (release: Release, ...args: string[]) => run(release.exec("pg-0", "quorate", ...args));
const sql = async (release: Release, text: string) => (await quorate(release, "psql", "--", "-qAtc", text)).trim();

async function archiveAll(release: Release): Promise<void> {
  const segment = await sql(release, "select pg_walfile_name(pg_switch_wal())");
  const waiting = `select name from pg_ls_archive_statusdir() where name like '%.ready' and name <= '${segment}.ready'`;
  await eventually("the archiver", async () => assert.equal(await sql(release, waiting), ""));
}

/** Restores a release whose pods are all empty. `helm test` then connects with the application's Secret. */
async function restoreEmpty(release: Release): Promise<void> {
  await eventually("the empty sidecars", async () => {
    const { nodes, system_identifier } = await release.status();
    assert(nodes.every(({ reachable }) => reachable) && system_identifier === null);
  });
  await quorate(release, "restore", "--to", "latest", "--commit", "--yes");
  expect((await release.untilHealthy()).pods.filter(({ restarts }) => restarts > 0)).toEqual([]);
  await release.kubectl("wait", "jobs", "--all", "--for=condition=Complete", TIMEOUT);
  await run(release.command("helm", "test", "pg", TIMEOUT));
}

const installWithoutWaiting = (release: Release) =>
  run(release.command("helm", "install", "pg", CHART, "-f", "-", TIMEOUT), JSON.stringify(release.values));

const minio = findMinio();

describe("backups to S3", firstSkip(NEEDS_KUBERNETES, skipUnless(minio !== null, "MinIO is not installed")), () => {
  const releases: Release[] = [];
  let release: Release;
  let s3: Awaited<ReturnType<typeof startS3Pod>>;
  async function open(values: object, suffix: string): Promise<Release> {
    const opened = await Release.open({ ...VALUES, ...values }, suffix);
    releases.push(opened);
    await opened.markSpent();
    return opened;
  }

  beforeAll(async () => {
    release = await open({}, "-backup");
    s3 = await startS3Pod(release, minio!);
    await release.install();
    await sql(release, "create table orders as select generate_series(1, 3) as n");
  });
  beforeEach(() =>
    onTestFailed(async () => {
      for (const each of releases) process.stderr.write(await each.diagnostics());
    }),
  );
  afterAll(async () => {
    for (const each of releases) await each.remove();
  });

  test("backup: an upgrade starts archiving, and the backup passes verification", async () => {
    await release.upgrade({ backup: { ...s3.values, schedule: "off", options: { "compress-type": "lz4" } } });
    await release.untilRolledOut("statefulset/pg");
    await eventually("the first backup", async () => assert((await release.status()).backup?.last));
    await quorate(release, "backup", "verify");
    await release.untilHealthy();
  });

  test("scheduled-verification: a pod tests a restore without a command", async () => {
    const backup = release.values.backup as object;
    const verifiedAt = async () => (await release.status()).backup?.last_verified?.at ?? "";
    const before = await verifiedAt();
    await release.upgrade({
      backup: { ...backup, schedule: { full: "off", incremental: "off", verify: "* * * * *" } },
    });
    await release.refreshMounts();
    await eventually("a verification", async () => assert((await verifiedAt()) > before));
    await release.upgrade({ backup });
    await release.refreshMounts();
    await eventually("the end of the schedule", async () => {
      const { backup: status } = await release.status();
      assert(status && !status.next_verification && !status.running);
    });
    await release.untilHealthy();
  });

  test("restore: --commit returns the deleted rows, and --undo the state before", async () => {
    const time = await sql(release, "select now()");
    await sql(release, "delete from orders where n > 1; insert into orders values (4)");
    await quorate(release, "restore", "--to", time, "--commit", "--yes");
    const { pods } = await release.untilHealthy();
    expect(await sql(release, ROWS)).toBe("1,2,3");
    await run(release.command("helm", "test", "pg", TIMEOUT));
    await quorate(release, "restore", "--undo", "--yes");
    expect((await release.untilHealthy()).pods).toEqual(pods);
    expect(await sql(release, ROWS)).toBe("1,4");
  });

  test("restore-from: a second release copies the first, and masks the copy", async () => {
    await archiveAll(release);
    const masking = { postgres: "update orders set n = n * 10" };
    const staging = await open({ replicas: 2, restoreFrom: { ...s3.values, stanza: "pg" }, masking }, "-staging");
    await staging.apply(s3.secret);
    await installWithoutWaiting(staging);
    await restoreEmpty(staging);
    const original = await sql(release, ROWS);
    expect(await sql(staging, ROWS)).toBe(original.replaceAll(/\d+/g, "$&0"));
    await run(staging.command("helm", "uninstall", "pg"));
  });

  async function expectRecoveryFrom(loss: () => Promise<unknown>): Promise<void> {
    await sql(release, "insert into orders select max(n) + 1 from orders");
    const rows = await sql(release, ROWS);
    await archiveAll(release);
    await loss();
    await restoreEmpty(release);
    expect(await sql(release, ROWS)).toBe(rows);
    await quorate(release, "backup", "now");
  }

  test("volumes-lost: one command restores the empty pods", () =>
    expectRecoveryFrom(async () => {
      await release.kubectl("scale", "statefulset/pg", "--replicas=0");
      await release.kubectl("delete", "pvc", "--all", TIMEOUT);
      await release.kubectl("scale", "statefulset/pg", `--replicas=${VALUES.replicas}`);
    }));

  test("release-lost: a new release with new Secrets continues the repository", () =>
    expectRecoveryFrom(async () => {
      await run(release.command("helm", "uninstall", "pg"));
      await release.kubectl("delete", "pvc,secrets", "--field-selector=metadata.name!=s3", TIMEOUT);
      release.values = { ...release.values, waitForRestore: true };
      await installWithoutWaiting(release);
    }));
});
