import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { listByDataDir } from "../../../src/platform/process/proc_table.js";
import { readLastArchiveError } from "../../../src/postgres/monitoring/archive_command.js";
import { fence } from "../../../src/postgres/server/fence.js";
import { until } from "../harness/waiting.js";
import { binaries, Instance } from "../server_harness/instance.js";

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
