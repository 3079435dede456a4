import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type PoolerParts, registerPooler } from "../../../../src/features/pooler/command.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../../cli/cli_run.js";

const failingWith = (error: Error): PoolerParts => ({
  check: () => Promise.reject(error),
  drain: () => Promise.reject(error),
  start: () => {
    throw error;
  },
});

async function configuration() {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  await writeFile(
    file,
    "cluster: shop\nnodes: { n1: { host: 10.0.0.2 }, n2: { host: 10.0.0.3 }, n3: { host: 10.0.0.4 } }\npolicy: majority\ntls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }\n",
  );
  return { file };
}

test.each([
  [
    Object.assign(new Error("connect ENOENT"), { code: "ENOENT" }),
    "pgbouncer_unreachable",
    /\/run\/pg\/\.s\.PGSQL\.6432.*\[pgbouncer\]/,
  ],
  [new Error("not allowed"), "pgbouncer_login_failed", /not allowed.*runuser -u postgres/],
])("--check prints a hint if it cannot connect to the admin console: %s", async (error, cause, expected) => {
  const { code, stderr } = await cli(
    ["pooler", "--check", "--console", "/run/pg"],
    [registerPooler(failingWith(error))],
  );
  expect([code, errorCode({ stderr })]).toEqual([1, cause]);
  expect(stderr).toMatch(expected);
});

test("without a certificate, the hint names the pooler certificate", async () => {
  const { file } = await configuration();
  const parts = failingWith(new Error("it started"));
  const { code, stderr } = await cli(["pooler", "-c", file], [registerPooler(parts)]);
  expect([code, errorCode({ stderr })]).toEqual([78, "no_usable_certificate"]);
  expect(stderr).toMatch(/tls\.crt[\s\S]*quorate tls init --pooler/);
  expect(stderr).not.toContain("admin");
});

test("tls init --pooler reports where to install the certificate", async () => {
  const { file } = await configuration();
  const { code, stdout } = await cli(["tls", "init", "-c", file, "--pooler"]);
  expect(code).toBe(0);
  expect(stdout).toMatch(/PgBouncer/);
});

async function runWithFrom(written: string): Promise<string> {
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(
    file,
    "cluster: shop\nnodes: { n1: 10.0.0.2, n2: 10.0.0.3, n3: 10.0.0.4 }\npolicy: majority\ninsecure: true\n",
  );
  const parts: PoolerParts = {
    check: () => Promise.reject(new Error("unexpected call of check")),
    drain: () => Promise.reject(new Error("unexpected call of drain")),
    start: ({ from }) => {
      throw new Error(`from ${from?.host} port ${from?.port}`);
    },
  };
  return (await cli(["pooler", "-c", file, "--from", written], [registerPooler(parts)])).stderr;
}

test.each([
  ["10.0.0.9", "10.0.0.9 port 5432"],
  ["shop-db.example.com:6000", "shop-db.example.com port 6000"],
  ["[fd00::9]:5433", "fd00::9 port 5433"],
])("--from %s is parsed as a standalone server", async (written, address) => {
  expect(await runWithFrom(written)).toContain(`from ${address}`);
});

test.each([
  "fd00::9",
  "10.0.0.9:70000",
  "10.0.0.9/shop",
  "postgres@10.0.0.9",
  "10.0.0.8,10.0.0.9",
  "host=10.0.0.9 port=1",
])("--from %s is rejected because it would corrupt the PgBouncer configuration", async (wrong) => {
  const stderr = await runWithFrom(wrong);
  expect([errorCode({ stderr }), stderr]).toEqual(["invalid_argument", expect.stringContaining(`--from ${wrong}`)]);
});
