import { once } from "node:events";
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { Problem } from "../../../src/core/messages/postgres_facts.js";
import { chownToUser } from "../../../src/platform/process/os_user.js";
import { listByDataDir } from "../../../src/platform/process/proc_table.js";
import { readLastArchiveError } from "../../../src/postgres/monitoring/archive_command.js";
import { HostMonitor } from "../../../src/postgres/monitoring/host_monitor.js";
import { observeSettings } from "../../../src/postgres/monitoring/observe_settings.js";
import { fence } from "../../../src/postgres/server/fence.js";
import { isRequestedShutdown, Instance as Server } from "../../../src/postgres/server/instance.js";
import { updateSettingsFile } from "../../../src/postgres/server/settings_file.js";
import { until } from "../harness/waiting.js";
import { binaries, Instance, SUPERUSER, testUser } from "../server_harness/instance.js";

describe.each([
  { logging_collector: "on" },
  { logging_collector: "on", log_destination: "csvlog" },
  { logging_collector: "on", log_destination: "jsonlog" },
])("the server log with %o", (userSettings) => {
  let instance: Instance;
  beforeEach(async () => {
    instance = await Instance.create(binaries);
  });
  afterEach(() => instance.destroy());

  it("explains a failed start, and not an earlier one", async () => {
    const userSettingsNow = { ...userSettings, log_filename: "same.log" };
    const slot = join(instance.dataDir, "pg_replslot", "broken");
    await mkdir(slot, { mode: 0o777 });
    await writeFile(join(slot, "state"), "");
    await expect(instance.start({ userSettings: userSettingsNow })).rejects.toThrow(/PANIC: .*pg_replslot\/broken/);
    expect(await listByDataDir(instance.dataDir)).toEqual([]);
    await rm(slot, { recursive: true });
    await expect(instance.start({ userSettings: { ...userSettingsNow, work_mem: "much" } })).rejects.toThrow(
      /^(?!.*pg_replslot).*work_mem/,
    );
  });

  it("provides the output of archive_command, and the collector is fenced", async () => {
    const command = "echo archive is full >&2; false";
    const running = await instance.start({ userSettings: { ...userSettings, archive_command: command } });
    const session = await instance.session(running);
    await instance.promote(session);
    await writeFile(join(instance.dataDir, "postgresql.auto.conf"), `archive_command = '${command}'\n`);
    await session.query("select pg_reload_conf(), pg_switch_wal()");
    const read = () => readLastArchiveError(instance.dataDir, instance.logFile);
    await until("the archive error", async () => (await read()) === "archive is full");
    await fence({ dataDir: instance.dataDir });
    expect(await listByDataDir(instance.dataDir)).toEqual([]);
  });
});

async function createServer(userSettings: Record<string, string> = {}) {
  const instance = await Instance.create(binaries);
  onTestFinished(() => instance.destroy());
  const start = instance.startOptions({ userSettings });
  const run = async () => {
    const server = await Server.start({ start, superuser: SUPERUSER, warn: () => undefined });
    onTestFinished(() => server.detach());
    return server;
  };
  return { instance, start, run };
}

it.each([{}, { log_destination: "csvlog" }, { log_min_messages: "panic" }])(
  "a log file that the collector cannot open does not prevent the start with %j",
  async (more) => {
    const { instance, start, run } = await createServer({ logging_collector: "on", log_filename: "same.log", ...more });
    const directory = join(instance.dataDir, "log");
    await mkdir(directory);
    await chownToUser(testUser, directory);
    await writeFile(join(directory, "same.log"), "", { mode: 0o444 });
    const codesOf = async (server: Server) => {
      const codes: string[] = [];
      const reportProblems = (_: string, problems: readonly Problem[]) =>
        void codes.push(...problems.map(({ code }) => code));
      await new HostMonitor({ self: "n1", start, reportProblems }).check(server, "follower");
      return codes;
    };
    const server = await run();
    expect(await codesOf(server)).toEqual(["log_collector_failed"]);
    expect(await updateSettingsFile(start)).toBe(false);
    await server.background.query("select pg_reload_conf()");
    expect(await observeSettings("n1", server, start, start.userSettings)).toMatchObject({ pending: [], held: [] });
    await server.stop();
    await rm(join(directory, "same.log"));
    const repaired = await run();
    expect(await codesOf(repaired)).toEqual([]);
    expect(await repaired.background.query("show logging_collector")).toEqual([{ logging_collector: "on" }]);
  },
);

it("a postgres.log that cannot be opened is kept, and does not prevent the start", async () => {
  const { instance, run } = await createServer();
  // Permissions would not stop root.
  await mkdir(instance.logFile, { recursive: true });
  await run();
  expect(await instance.log()).not.toBe("");
  expect(await readdir(join(instance.logFile, ".."))).toContainEqual(
    expect.stringMatching(/^postgres\.log\.unwritable/),
  );
});

it.each([
  ["SIGINT", true],
  ["SIGKILL", false],
] as const)("after %s for the postmaster, a requested shutdown is reported: %s", async (signal, isRequested) => {
  const server = await (await createServer()).run();
  const lost = once(server.observer, "lost");
  process.kill(server.running.pid, signal);
  expect(isRequestedShutdown((await lost)[0])).toBe(isRequested);
});
