import { join } from "node:path";
import { expect } from "vitest";
import { runProgram } from "../../../../../src/platform/process/run_program.js";
import type { Binaries } from "../../../../../src/postgres/binaries/binaries.js";
import { testUser } from "../../../server_harness/instance.js";

/** Runs a program of PostgreSQL, which must succeed, and returns its output. */
export async function run(
  { binDir }: Binaries,
  name: string,
  args: readonly string[],
  more: { input?: string; cwd?: string } = {},
) {
  const options = { user: testUser, cwd: "/", env: { PATH: process.env.PATH, PGUSER: "postgres" }, ...more };
  const { failure, stdout, stderr } = await runProgram(join(binDir, name), args, options);
  expect(failure, `${name}: ${stdout.slice(-1000)}${stderr}`).toBeNull();
  return stdout;
}

/** An ordinary pg_upgrade fails on them: design/upgrade.md#column-versions */
export async function removeColumnVersions(binaries: Binaries, dataDir: string, database: string): Promise<void> {
  const input =
    "update pg_attribute set attoptions = (select array_agg(o) from unnest(attoptions) o where o !~ '^pg_attver=') " +
    "where attoptions is not null\n";
  await run(binaries, "postgres", ["--single", "-D", dataDir, "--", database], { input });
}
