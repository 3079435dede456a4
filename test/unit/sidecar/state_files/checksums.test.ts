/** The small files in which a changed value could block a start or an election. */
import { writeFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type KnownPositions, NO_KNOWN_POSITIONS } from "../../../../src/core/wal/known_positions.js";
import { Duties } from "../../../../src/platform/duties.js";
import type { OsUser } from "../../../../src/platform/process/os_user.js";
import { AcceptedFile } from "../../../../src/postgres/validation/stored.js";
import { KNOWN_POSITIONS_FILE, KnownPositionsFile } from "../../../../src/sidecar/state_files/known_positions_file.js";
import { WalStore } from "../../../../src/witness/wal_store.js";
import { tempDir } from "../../../support/temp_dir.js";
import { NoopRecords } from "../../witness/noop_records.js";

const user: OsUser = { name: "tester", uid: 0, gid: 0, drop: false };
const durable = { incarnation: "n1-a", systemIdentifier: "7" };
const KNOWN: KnownPositions = { flushed: { timeline: 2n, lsn: 5000n }, committed: { timeline: 2n, lsn: 4000n } };
const VALIDATION = { digest: "d", accepted: [], refused: [], worked: null };
const ORIGIN = {
  systemIdentifier: "1",
  segmentBytes: 2 ** 20,
  serverVersion: "15",
  from: 2n ** 20n,
  history: { timeline: 2n, ancestors: [] },
};

async function writePositions(File: typeof KnownPositionsFile, stateDir: string): Promise<void> {
  const file = new File({ stateDir, user, durable }, expect.unreachable);
  const stop = file.keepCurrent(() => [durable, KNOWN], new Duties(() => undefined).add("positions"));
  // `stop` does not wait long for a slow disk.
  await stop();
  await expect.poll(() => readFile(join(stateDir, KNOWN_POSITIONS_FILE), "utf8"), { timeout: 30_000 }).not.toBe("");
}

async function readPositions(File: typeof KnownPositionsFile, stateDir: string) {
  const warnings: string[] = [];
  const known = await new File({ stateDir, user, durable }, (text) => warnings.push(text)).read();
  return { known, warnings };
}

async function writeWal(Store: typeof WalStore, dir: string): Promise<void> {
  const store = await Store.begin(dir, user, ORIGIN);
  await store.append(2n, [new NoopRecords(ORIGIN.from, ORIGIN.segmentBytes).next(ORIGIN.segmentBytes)]);
  await store.close();
}

async function replaceIn(path: string, before: string, after: string): Promise<void> {
  const text = await readFile(path, "utf8");
  expect(text).toContain(before);
  await writeFile(path, text.replace(before, after));
}

test("no changed bit of positions.json changes a position, and damage is logged with the path", async () => {
  const stateDir = await tempDir();
  const path = join(stateDir, KNOWN_POSITIONS_FILE);
  await writePositions(KnownPositionsFile, stateDir);
  const intact = await readFile(path);
  for (let bit = 0; bit < intact.length * 8; bit++) {
    writeFileSync(
      path,
      intact.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte)),
      { flag: "r+" },
    );
    const { known, warnings } = await readPositions(KnownPositionsFile, stateDir);
    // A change in the name of the checksum leaves all values intact.
    if (warnings.length === 0) expect(known).toEqual(KNOWN);
    else expect([known, warnings]).toEqual([NO_KNOWN_POSITIONS, [expect.stringContaining(path)]]);
  }
}, 60_000);

test("a changed value is detected in a witness's metadata and in a stored validation", async () => {
  const dir = await tempDir();
  await writeWal(WalStore, join(dir, "wal"));
  await replaceIn(join(dir, "wal", "log.json"), '"timeline":"2"', '"timeline":"3"');
  await expect(WalStore.open(join(dir, "wal"), user)).rejects.toThrow(join(dir, "wal", "log.json"));
  const path = join(dir, "accepted.json");
  await new AcceptedFile(path, user).write(VALIDATION);
  await replaceIn(path, '"d"', '"e"');
  expect(await new AcceptedFile(path, user).read()).toBeNull();
});
