/** Follows the manual's sections on production values and on growing the volumes. */
import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFailed, test } from "vitest";
import { parse } from "yaml";
import { findMinio } from "../../../cluster/harness/s3_server.js";
import { firstSkip, skipUnless } from "../../../support/runner/skip.js";
import { block, blocks } from "../../hosts/manual.js";
import { during, eventually, run } from "./commands.js";
import { NEEDS_KUBERNETES } from "./fixture.js";
import { CHART, imageValues, Release, TIMEOUT } from "./release.js";
import { startS3Pod } from "./s3_pod.js";

const PAGE = "docs/installation/kubernetes.md";
const PODS = ["pg-0", "pg-1", "pg-2"];
const minio = findMinio();

/** The example, reduced to the size of a test cluster, which has no Prometheus Operator. */
async function exampleValues() {
  const values = parse(await readFile(join(CHART, "examples/production.yaml"), "utf8"));
  values.resources.requests = { cpu: "100m", memory: "512Mi" };
  values.pooler.resources.requests.cpu = "20m";
  values.pooler.drainSeconds = 5;
  values.postgres.settings.shared_buffers = "64MB";
  values.storage.size = "1.5Gi";
  values.extraContainers[0].image =
    process.env.QUORATE_TEST_KUBERNETES_EXPORTER_IMAGE ?? values.extraContainers[0].image;
  // No test here waits for a failover.
  return { ...values, monitoring: {}, config: { timings: { detect: "8s" } } };
}

describe("production values", firstSkip(NEEDS_KUBERNETES, skipUnless(minio !== null, "MinIO is not installed")), () => {
  let release: Release;
  let directory: string;
  const shell = (script: string) => {
    const inNamespace = ["helm", "kubectl"].map(
      (tool) => `${tool}() { command ${tool} -n ${release.namespace} "$@"; }`,
    );
    return run(["bash", "-eo", "pipefail", "-c", [`cd ${directory}`, ...inNamespace, script].join("\n")]);
  };
  const secret = async (key: string) =>
    atob(await release.kubectl("get", "secret", "pg-app", "-o", `jsonpath={.data.${key}}`));
  const requests = () => release.kubectl("get", "pvc", "-o", "jsonpath={.items[*].spec.resources.requests.storage}");
  const untilWarnings = (code: string, reason: string) =>
    eventually(code, async () => {
      for (const { troubles } of (await release.status()).nodes)
        expect(troubles).toContainEqual(expect.objectContaining({ code, text: expect.stringContaining(reason) }));
    });

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-test-"));
    await symlink(join(CHART, "../.."), join(directory, "deploy"));
    const values = await exampleValues();
    release = await Release.open(values, "-production");
    await release.markSpent();
    const s3 = await startS3Pod(release, minio!);
    values.backup.s3 = {
      ...s3.values.s3,
      path: values.backup.s3.path,
      existingSecret: values.backup.s3.existingSecret,
    };
    await writeFile(join(directory, "production.yaml"), JSON.stringify(release.values));
    const { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = s3.secret.stringData;
    const variables = Object.entries({
      AWS_ACCESS_KEY_ID,
      AWS_SECRET_ACCESS_KEY,
      REPOSITORY: imageValues().repository,
    });
    const script = [...variables.map((pair) => pair.join("=")), ...blocks(PAGE, "Production values", "sh")];
    await shell(script.join("\n")).catch(async (error) => {
      process.stderr.write(await release.diagnostics());
      throw error;
    });
  });
  beforeEach(() => onTestFailed(async () => void process.stderr.write(await release.diagnostics())));
  afterAll(async () => {
    await release?.remove();
    await rm(directory, { recursive: true, force: true });
  });

  test("production-example: the cluster spans zones, takes a backup and exports PostgreSQL's metrics", async () => {
    const { status } = await release.untilHealthy();
    expect(status.ruleset?.policy).toEqual({ spread: "zone", at_least: 2 });
    const scrape = 'fetch("http://localhost:9187/metrics").then((response) => response.text()).then(console.log)';
    for (const pod of PODS)
      await eventually(`the exporter of ${pod}`, async () => {
        const metrics = await run(release.exec(pod, "node", "-e", scrape));
        assert.match(metrics, /^pg_up 1$/m);
        assert.match(metrics, /^pg_stat_database_xact_commit\{.*datname="app"/m);
      });
    await eventually("the first backup", async () =>
      assert.match(await run(release.exec("pg-0", "quorate", "backup", "list", "-o", "json")), /"full"/),
    );
  });

  test("production-uri: the Secret's string has the timeouts for detect, and reaches a database from template0", async () => {
    const uri = await secret("uri-libpq");
    expect(uri).toContain("tcp_user_timeout=48000");
    const userAt = async (target: string) =>
      (await run(release.exec("pg-0", "psql", target, "-Atc", "select user"))).trim();
    expect(await userAt(uri)).toBe("app");
    await run(release.exec("pg-0", "quorate", "psql", "--", "-c", "create database bare owner app template template0"));
    expect(await userAt(uri.replace("/app?", "/bare?"))).toBe("app");
  });

  test("volume-growth: takes one value, replaces no pod, reaches later volumes, and never shrinks", async () => {
    const { pods } = await release.untilHealthy();
    const className = await release.kubectl("get", "pvc", "data-pg-0", "-o", "jsonpath={.spec.storageClassName}");
    const name = `storageclass/${className}`;
    const allowed = await release.kubectl("get", name, "-o", "jsonpath={.allowVolumeExpansion}");
    const allow = (value: string) => release.command("kubectl", "patch", name, "-p", `allowVolumeExpansion: ${value}`);
    const untilRequested = (size: string) =>
      eventually(`requests of ${size}`, async () => assert.equal(await requests(), PODS.map(() => size).join(" ")));

    await during({ apply: allow("false"), revert: allow(allowed || "null") }, async () => {
      await shell(block(PAGE, "Growing the volumes", "sh"));
      await untilWarnings("kubernetes_volume_too_small", "storageclass");
      // Local volumes have no size to change, so only the requests can be checked.
      await run(allow("true"));
      await untilRequested("20Gi");
      await expect(release.upgrade({ storage: { size: "1.5Gi", expandTo: "15Gi" } })).rejects.toThrow("20Gi");

      const values = JSON.stringify({ ...release.values, storage: { size: "1.5Gi", expandTo: "30Gi" } });
      const manifest = await run(release.command("helm", "template", "pg", CHART, "--no-hooks", "-f", "-"), values);
      await run(release.command("kubectl", "apply", "-f", "-"), manifest);
      await untilRequested("30Gi");
      expect(await release.pods()).toEqual(pods);

      const { nodes } = await release.status();
      const follower = nodes.find(({ role }) => role === "follower")?.id;
      await release.kubectl("delete", `pvc/data-${follower}`, `pod/${follower}`, TIMEOUT);
      await untilRequested("30Gi");
      await release.untilHealthy();
    });
  });
});
