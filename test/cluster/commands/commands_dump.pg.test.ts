/**
 * The output of pg_dumpall changes the superuser's password and then reconnects. Tests the procedure in
 * docs/security/roles.md#restoring-a-dump on a real cluster with password authentication.
 */

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import type { TestCluster } from "../../../src/local_cluster/testing/api.js";
import { startCluster } from "../../../src/local_cluster/testing/index.js";
import { clusterBinaries } from "../harness/binaries.js";
import { TEST_TIMINGS } from "../harness/timings.js";

const COMMAND = join(import.meta.dirname, "..", "..", "..", "bin", "quorate.js");
const { binDir } = await clusterBinaries();
/** The npm package has no psql or pg_dumpall. */
const HAS_CLIENT_BINARIES = existsSync(join(binDir, "pg_dumpall"));
/** These roles exist in every cluster, and keep the attributes that the sidecars need. */
const EXPECTED_ERROR = /ERROR: {2}role "(postgres|quorate_\w+)" already exists/;

let cluster: TestCluster;
let directory: string;
beforeAll(async () => {
  if (!HAS_CLIENT_BINARIES) return;
  directory = await mkdtemp(join(tmpdir(), "quorate-dump-"));
  cluster = await startCluster({ ...TEST_TIMINGS, postgres: binDir });
});
afterAll(async () => {
  await cluster?.stop();
  if (HAS_CLIENT_BINARIES) await rm(directory, { recursive: true });
});

async function run(binary: string, args: readonly string[], more: NodeJS.ProcessEnv = {}) {
  const env = { ...process.env, QUORATE_CONFIG: cluster.config, ...more };
  const child = spawn(binary, args, { env, stdio: ["ignore", "pipe", "pipe"] });
  let [stdout, stderr] = ["", ""];
  child.stdout.on("data", (chunk) => {
    stdout += chunk;
  });
  child.stderr.on("data", (chunk) => {
    stderr += chunk;
  });
  const code = await new Promise((resolve, reject) => child.once("error", reject).once("close", resolve));
  return { code, stdout, stderr };
}

const quorate = (...args: string[]) => run(process.execPath, [COMMAND, ...args]);

async function leader(): Promise<string> {
  return statusShape.parse(JSON.parse((await quorate("status", "-o", "json")).stdout)).leader ?? "";
}

async function sql(text: string, password?: string): Promise<unknown> {
  const uri = new URL(cluster.uri);
  if (password !== undefined) uri.password = password;
  const client = new pg.Client({ connectionString: String(uri) });
  await client.connect();
  try {
    return (await client.query(text)).rows;
  } finally {
    await client.end();
  }
}

async function load(file: string, text: string): Promise<void> {
  const path = join(directory, file);
  await writeFile(path, text, { mode: 0o644 });
  const { code, stderr } = await quorate("psql", "--", "-f", path);
  expect(code).toBe(0);
  const errors = stderr.split("\n").filter((line) => line.includes("ERROR") && !EXPECTED_ERROR.test(line));
  expect(errors).toEqual([]);
}

test("a dump with a different superuser password restores completely, and logins still work", async ({ skip }) => {
  skip(!HAS_CLIENT_BINARIES, "this PostgreSQL has no psql and pg_dumpall");
  const password = (await quorate("password", "--node", "n1")).stdout.trim();
  await sql("create role shop_app login");
  await sql("create database shop owner shop_app");
  await sql("create table public.notes as select 7 as n");
  await sql("alter role postgres password 'of the old server'");
  const { hostname, port } = new URL(cluster.uri);
  const from = { PGHOST: hostname, PGPORT: port, PGUSER: "postgres", PGPASSWORD: "of the old server" };
  const all = await run(join(binDir, "pg_dumpall"), ["--exclude-database=postgres"], from);
  const postgresDump = await run(join(binDir, "pg_dump"), ["--exclude-schema=quorate", "postgres"], from);
  expect([all.code, postgresDump.code]).toEqual([0, 0]);
  expect(all.stdout).toMatch(/alter role postgres .*password/i);

  expect((await quorate("password", "--node", await leader(), "--restore")).code).toBe(0);
  for (const object of ["database shop", "role shop_app", "table public.notes"]) await sql(`drop ${object}`, password);
  await load("all.sql", all.stdout);
  await load("postgres.sql", postgresDump.stdout);
  const output = await quorate("psql", "shop", "--", "-XAtc", "select current_database(), current_user");
  expect(output.stdout).toBe("shop|postgres\n");

  await expect(sql("select", password)).rejects.toThrow(/password/);
  expect((await quorate("password", "--node", "n2")).stderr).toContain("quorate password --restore");
  const restored = await quorate("password", "--node", await leader(), "--restore");
  expect(restored).toMatchObject({ code: 0, stdout: `${password}\n` });
  expect(await sql("select n from public.notes", password)).toEqual([{ n: 7 }]);
  expect((await quorate("password", "--node", await leader())).stderr).not.toContain("--restore");
});
