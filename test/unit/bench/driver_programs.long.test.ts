/** Lints the benchmark's programs that are not TypeScript, and the code that `quorate uri --driver` prints. */
import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { CLASS_PATH, debian, GO, goProgram, source } from "../../../bench/drivers/programs.js";
import { type Driver, driverSettings } from "../../../src/admin_client/connection/driver_settings.js";
import { skipUnless } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";

const needs = (...packages: string[]) =>
  skipUnless(spawnSync("env", debian(...packages).version).status === 0, `needs ${packages.join(" and ")}`);

function expectClean(command: readonly string[], input = ""): void {
  const { status, stdout, stderr } = spawnSync("env", command, { encoding: "utf8", input });
  expect({ status, output: stdout.replace("Syntax OK\n", "") + stderr }).toEqual({ status: 0, output: "" });
}

function printed(driver: Driver): string[] {
  const to = { addresses: [{ host: "db", port: 5432 }], user: 'a"\\', database: "b\n", preferStandby: false };
  return (["direct", "proxy", "pgbouncer"] as const).map((route) => `${driverSettings(driver, { ...to, route })}\n`);
}

test("Python", needs("pyflakes3"), () => {
  expectClean(["pyflakes3", source(".")]);
  for (const code of [...printed("psycopg"), ...printed("asyncpg")]) expectClean(["pyflakes3"], code);
});

test("Ruby", needs("ruby"), () => expectClean(["ruby", "-wc", source("rails.rb")]));

test("Java", needs("default-jdk-headless", "libhikaricp-java"), async () => {
  expectClean(["javac", "-Xlint:all,-path", "-cp", CLASS_PATH, "-d", await tempDir(), source("Jdbc.java")]);
});

test("Go", needs("golang-go", "golang-github-jackc-pgx-v4-dev"), async () => {
  const file = join(await tempDir(), "main.go");
  for (const code of printed("pgx")) {
    await writeFile(file, await goProgram(code));
    expectClean(["gofmt", "-d", file]);
    expectClean([...GO, "vet", file]);
  }
});
