/** @module-tag gate */
import { readdir, readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { readControlData } from "../../../src/postgres/data_directory/control_data.js";
import { segmentName } from "../../../src/postgres/data_directory/segment_name.js";
import { checkpointDamage, DamagedWal, recoveryRecordDamage } from "../../../src/postgres/data_directory/wal_damage.js";
import { fence, stopFast } from "../../../src/postgres/server/fence.js";
import { STOP_DEADLINE_MS } from "../../../src/postgres/server/instance.js";
import { binaries, Instance } from "../server_harness/instance.js";

describe("damaged WAL on PostgreSQL", () => {
  let instance: Instance | undefined;
  afterEach(async () => {
    await instance?.destroy();
    instance = undefined;
  });

  it("is distinguished from other startup failures by the files alone", async () => {
    const node = await Instance.create(binaries);
    instance = node;
    const { dataDir } = node;
    const failure = (more = {}) => node.start(more).then(fail, (error: unknown) => error);
    const session = await node.session(await node.start());
    await node.promote(session);
    await session.query("checkpoint");
    await session.query("create table public.t as select repeat('x', 1000) from generate_series(1, 3000)");
    await session.query("select pg_switch_wal()");
    await session.query("create table public.u ()");
    await fence({ dataDir });
    // Running as a standby sets a minimum recovery point several segments after the checkpoint.
    await node.start();
    await stopFast({ dataDir, deadlineMs: STOP_DEADLINE_MS });
    const { checkpointLsn, checkpointTimeline: timeline, minRecoveryLsn, ...control } = await readControlData(dataDir);
    const size = BigInt(control.walSegmentBytes);
    const segmentAt = (lsn: bigint) => join(dataDir, "pg_wal", segmentName({ timeline, number: lsn / size }, size));
    expect(minRecoveryLsn - checkpointLsn).toBeGreaterThan(2n * size);
    expect([await checkpointDamage(dataDir), await recoveryRecordDamage(dataDir)]).toEqual([null, null]);

    expect(await failure({ userSettings: { shared_preload_libraries: "missing" } })).not.toBeInstanceOf(DamagedWal);
    await rename(join(dataDir, "pg_notify"), join(dataDir, "moved"));
    expect(await failure()).not.toBeInstanceOf(DamagedWal);
    await rename(join(dataDir, "moved"), join(dataDir, "pg_notify"));

    const middle = await readFile(segmentAt(checkpointLsn + size));
    await writeFile(segmentAt(checkpointLsn + size), middle.fill("y", 4000, 4016));
    expect(await failure({ deadlineMs: 500 })).toBeInstanceOf(DamagedWal);

    await rm(segmentAt(checkpointLsn + size));
    expect(await checkpointDamage(dataDir)).toBeNull();
    expect(await failure({ deadlineMs: 500 })).toBeInstanceOf(DamagedWal);

    const bytes = await readFile(segmentAt(checkpointLsn));
    const at = Number(checkpointLsn % size);
    bytes.writeUInt8(bytes.readUInt8(at + 4) ^ 1, at + 4);
    await writeFile(segmentAt(checkpointLsn), bytes);
    expect(await checkpointDamage(dataDir)).not.toBeNull();

    for (const name of await readdir(join(dataDir, "pg_wal")))
      if (/^[0-9A-F]{24}$/.test(name)) await truncate(join(dataDir, "pg_wal", name));
    expect(await failure()).toBeInstanceOf(DamagedWal);
  });
});

function fail(): never {
  throw new Error("PostgreSQL started unexpectedly");
}
