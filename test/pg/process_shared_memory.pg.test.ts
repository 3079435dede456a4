/** @module-tag gate */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { POSITION_EMPTY } from "../../src/core/log/position.js";
import type { PostgresReport } from "../../src/core/messages/postgres.js";
import { giveTo, spawnIdentity } from "../../src/platform/os_user.js";
import { readPostmasterPid } from "../../src/postgres/data_directory/postmaster_pid.js";
import { LocalPostgres } from "../../src/postgres/local_postgres.js";
import { fence } from "../../src/postgres/server/fence.js";
import { initdb } from "../../src/postgres/server/initdb.js";
import { NAMES_NOBODY } from "../../src/postgres/server/settings.js";
import { binaries, Instance, SUPERUSER, testUser, until } from "./harness/instance.js";
import { fixedPasswords } from "./harness/passwords.js";

/** Ids of the SysV segments of this machine, as `ipcs -m` shows them. */
async function segments(): Promise<readonly number[]> {
  const table = await readFile("/proc/sysvipc/shm", "latin1");
  return table
    .split("\n")
    .slice(1)
    .filter((line) => line.trim() !== "")
    .map((line) => Number(line.trim().split(/\s+/)[1]));
}

async function segmentOf(dataDir: string): Promise<number | null> {
  return (await readPostmasterPid(dataDir).catch(() => null))?.shmId ?? null;
}

/** After a founder's death its directory is made anew. No later start would find the old directory's shared memory. */
describe("a directory that is made anew takes its shared memory along: PostgreSQL", () => {
  let instance: Instance;

  beforeEach(async () => {
    instance = await Instance.empty(binaries);
  });
  afterEach(() => instance.destroy());

  it("when its postmaster was killed before its log held a ruleset", async () => {
    const { dataDir } = instance;
    await initdb({ binaries, user: testUser, dataDir, superuser: SUPERUSER, walSegmentSizeMb: 1 });
    await instance.start();
    const segment = await segmentOf(dataDir);
    await fence({ dataDir, graceMs: 0 });
    // Make sure that the killed Postgres left its segment, which this test is about.
    expect(await segments()).toContain(segment);

    const reports: PostgresReport[] = [];
    const reported = (wanted: PostgresReport["kind"]) =>
      until(`it reports ${wanted}`, async () => reports.some(({ kind }) => kind === wanted));
    const postgres = new LocalPostgres({
      self: "n1",
      incarnation: "0",
      start: instance.startOptions(),
      walSegmentSizeMb: 1,
      report: (report) => void reports.push(report),
      timed: () => undefined,
      troubles: () => undefined,
      warn: () => undefined,
      said: () => undefined,
      credentials: fixedPasswords({ superuserPassword: "s", replicationPassword: "r" }),
      idAt: () => null,
      placeOf: () => null,
      slots: () => null,
      evidence: () => null,
    });
    const founding = { term: 2n, position: POSITION_EMPTY, followers: [], founding: true } as const;
    postgres.perform(1, { kind: "promote", syncStandbyNames: NAMES_NOBODY, ...founding });
    postgres.permitPromotion(1);
    await reported("promoted");
    const own = await segmentOf(dataDir);
    postgres.perform(2, { kind: "fence" });
    await reported("fenced");
    expect(await segments()).not.toContain(segment);
    expect(own).not.toBe(segment);
    await postgres.close();
  });

  it("when initdb was killed in the middle", async () => {
    const { dataDir } = instance;
    const building = `${dataDir}.initdb-0123456789ab`;
    await mkdir(building, { mode: 0o700 });
    await giveTo(testUser, building);
    const child = spawn(join(binaries.binDir, "initdb"), ["-D", building, "-U", SUPERUSER], {
      ...spawnIdentity(testUser),
      cwd: building,
      stdio: "ignore",
    });
    const ended = new Promise((done) => child.once("close", done));
    let segment: number | null = null;
    await until("a backend of initdb to have its segment", async () => {
      // Earlier Postgres processes of initdb only try settings, and end at once.
      if (!existsSync(join(building, "global", "pg_control"))) return false;
      segment = await segmentOf(building);
      return segment !== null;
    });
    // Freeze initdb first, as in a power cut: else it would clean up when its backend dies.
    child.kill("SIGSTOP");
    await fence({ dataDir: building, graceMs: 0 });
    child.kill("SIGKILL");
    await ended;
    expect(await segments()).toContain(segment);

    await initdb({ binaries, user: testUser, dataDir, superuser: SUPERUSER, walSegmentSizeMb: 1 });
    expect(await segments()).not.toContain(segment);
  });
});
