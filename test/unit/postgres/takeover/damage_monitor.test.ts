import { appendFile, mkdir, rename, rm, symlink, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { PeerDamage } from "../../../../src/core/view/takeover.js";
import { Duties } from "../../../../src/platform/duties.js";
import { crc32c } from "../../../../src/postgres/data_directory/crc32c.js";
import { pageChecksum } from "../../../../src/postgres/data_directory/page_checksums.js";
import { EVIDENCE_FILE } from "../../../../src/postgres/takeover/damage_evidence.js";
import { DamageMonitor } from "../../../../src/postgres/takeover/damage_monitor.js";
import { traitsOf } from "../../../../src/postgres/versions.js";
import { tempDir } from "../../../support/temp_dir.js";

const BLOCK_BYTES = 8192;
const BLOCKS_PER_FILE = 4;
const GARBAGE = Buffer.alloc(BLOCK_BYTES, "x");
const CORRUPT = ["corrupt_pages"];
const N2: PeerDamage = { node: "n2", incarnation: "a", isCorrupt: false, corruptSources: [] };

function validPage(block: number): Buffer {
  const page = Buffer.alloc(BLOCK_BYTES, "row");
  page.writeUInt16LE(pageChecksum(page, block), 8);
  return page;
}

async function createData(dataDir: string): Promise<void> {
  for (const dir of ["global", "base/5", "pg_tblspc"]) await mkdir(join(dataDir, dir), { recursive: true });
  const { version, walLevel, dataChecksums, crc } = traitsOf(15).control;
  const control = Buffer.alloc(512);
  const fields = { 8: version, [walLevel + 44]: BLOCK_BYTES, [walLevel + 48]: BLOCKS_PER_FILE, [dataChecksums]: 1 };
  for (const [offset, value] of Object.entries(fields)) control.writeUInt32LE(value, Number(offset));
  control.writeUInt32LE(crc32c(control.subarray(0, crc)), crc);
  await writeFile(join(dataDir, "global/pg_control"), control);
  await writeFile(join(dataDir, "base/5/10.1"), [validPage(BLOCKS_PER_FILE), Buffer.alloc(BLOCK_BYTES), "partial"]);
  await writeFile(join(dataDir, "base/5/t3_11"), GARBAGE);
}

async function createNode() {
  const stateDir = await tempDir();
  const dataDir = join(stateDir, "pgdata");
  await createData(dataDir);
  const world = { failures: [] as unknown[], peers: [N2], codes: [] as string[], isRunning: true };
  const open = async () => {
    const monitor = new DamageMonitor(
      {
        self: "n1",
        start: { dataDir, stateDir, user: { drop: false } as never },
        instance: () => (world.isRunning ? { background: { query: async () => world.failures as never } } : null),
        isPrimary: () => false,
        peerDamage: () => world.peers,
        reportProblems: () => undefined,
        duties: new Duties(() => undefined),
        warn: () => undefined,
        shutdownSignal: new AbortController().signal,
      },
      (findings) => (world.codes = findings.map(({ code }) => code)),
    );
    onTestFinished(() => monitor.close());
    await monitor.load();
    return monitor;
  };
  const node = {
    world,
    dataDir,
    stateDir,
    monitor: await open(),
    write: (...pages: Buffer[]) => writeFile(join(dataDir, "base/5/20"), pages),
    async restart(meanwhile?: () => Promise<void>) {
      await node.monitor.close();
      await meanwhile?.();
      node.monitor = await open();
    },
    async codes() {
      for (let pass = 0; pass < 3; pass++) await node.monitor.passes.run();
      return world.codes;
    },
  };
  return node;
}

test("evidence survives a reset of the statistics and a restart, and ends when every page is valid", async () => {
  const node = await createNode();
  await node.write(GARBAGE, GARBAGE);
  node.world.failures = [{ database: "shop", failed_at: "1" }];
  expect(await node.codes()).toEqual(CORRUPT);
  Object.assign(node.world, { failures: [], isRunning: false, codes: [] });
  await node.restart();
  expect(await node.codes()).toEqual(CORRUPT);
  node.world.isRunning = true;
  await node.write(validPage(0), GARBAGE);
  expect(await node.codes()).toEqual(CORRUPT);
  await node.write(validPage(0), validPage(1));
  expect(await node.codes()).toEqual([]);
});

test("a failure that left no corrupt page ends by itself, but not while a tablespace is missing", async () => {
  const node = await createNode();
  await symlink(await tempDir(), join(node.dataDir, "pg_tblspc/30"));
  node.world.failures = [{ database: null, failed_at: "1" }];
  expect(await node.codes()).toEqual(CORRUPT);
  await rm(join(node.dataDir, "pg_tblspc/30"));
  expect(await node.codes()).toEqual([]);
});

test("a damaged record causes a verification", async () => {
  const node = await createNode();
  await node.write(GARBAGE);
  await node.restart(() => writeFile(join(node.stateDir, EVIDENCE_FILE), "{"));
  expect(await node.codes()).toEqual(CORRUPT);
});

test("evidence ends when the data is replaced, and returns with it", async () => {
  const { dataDir, ...node } = await createNode();
  await node.write(GARBAGE);
  node.monitor.suspect("a backup failed");
  expect(await node.codes()).toEqual(CORRUPT);
  await rename(dataDir, `${dataDir}.previous`);
  await createData(dataDir);
  expect(await node.codes()).toEqual([]);
  await rm(dataDir, { recursive: true });
  await rename(`${dataDir}.previous`, dataDir);
  expect(await node.codes()).toEqual(CORRUPT);
});

test.each([{ isCorrupt: true }, { incarnation: "b" }])(
  "a corrupt source is reported until it has %o",
  async (change) => {
    const node = await createNode();
    node.monitor.suspectSource("n2", "base/5/20");
    await node.restart();
    expect(await node.codes()).toEqual(["corrupt_source"]);
    node.world.peers = [{ ...N2, ...change }];
    expect(await node.codes()).toEqual([]);
  },
);

test("only the source takes over the finding of a clone", async () => {
  const node = await createNode();
  await node.write(GARBAGE);
  node.world.peers = [{ ...N2, corruptSources: ["n3"] }];
  expect(await node.codes()).toEqual([]);
  node.world.peers = [{ ...N2, corruptSources: ["n1"] }];
  await node.codes();
  node.world.peers = [N2];
  expect(await node.codes()).toEqual(CORRUPT);
});

test.each([
  'block 5 in file "base/5/20.1": Input/output error',
  'blocks 4..7 in file ""base/5/20.1"": Input/output error',
  'blocks 5..5 in file \\"base/5/20.1\\": I/O error',
])("a logged failure to read %s counts only if the sidecar confirms it", async (text) => {
  const { dataDir, monitor, world, codes } = await createNode();
  await writeFile(join(dataDir, "current_logfiles"), "stderr server.log\n");
  const log = () => appendFile(join(dataDir, "server.log"), `ERROR:  could not read ${text}\n`);
  await writeFile(join(dataDir, "base/5/20.1"), [validPage(4), validPage(5)]);
  await log();
  await monitor.passes.run();
  expect(world.codes).toEqual([]);
  await writeFile(join(dataDir, "base/5/20.1"), [validPage(4), GARBAGE]);
  expect(await codes()).toEqual([]);
  await log();
  expect(await codes()).toEqual(CORRUPT);
});

test.each([false, true])("a scan continues after a restart, unless there is new evidence (%s)", async (isNew) => {
  const node = await createNode();
  const large = join(node.dataDir, "base/5/30");
  await writeFile(large, "");
  await truncate(large, 2 ** 30);
  node.monitor.suspect("a backup failed");
  expect(await node.codes()).toEqual(CORRUPT);
  if (isNew) node.monitor.suspect("another backup failed");
  await node.restart(() => rm(large));
  // Only a scan that starts again reads this file.
  await node.write(GARBAGE);
  expect(await node.codes()).toEqual(isNew ? CORRUPT : []);
});
