import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Lsn } from "../../../src/core/wal/lsn.js";
import { Duties } from "../../../src/platform/duties.js";
import type { OsUser } from "../../../src/platform/process/os_user.js";
import { Retention, type RetentionOptions } from "../../../src/witness/retention.js";
import { WalStore } from "../../../src/witness/wal_store.js";
import { tempDir } from "../../support/temp_dir.js";
import { longRecord, NoopRecords, pageAt } from "./noop_records.js";

const SEGMENT = 2 ** 20;
const CURRENT_USER: OsUser = { name: "tester", uid: 0, gid: 0, drop: false };

/** Creates a WAL store with this number of whole segments on timeline 2. */
async function createStore(segments: number): Promise<{ readonly log: WalStore; readonly wal: NoopRecords }> {
  const log = await WalStore.begin(join(await tempDir(), "wal"), CURRENT_USER, {
    systemIdentifier: "1",
    segmentBytes: SEGMENT,
    serverVersion: "15",
    from: BigInt(SEGMENT),
    history: { timeline: 2n, ancestors: [] },
  });
  const wal = new NoopRecords(BigInt(SEGMENT), SEGMENT);
  for (let i = 0; i < segments; i++) await log.append(2n, [wal.next(SEGMENT)]);
  return { log, wal };
}

const inSegments = (lsn: Lsn) => Number(lsn / BigInt(SEGMENT));

const segments = (count: number) => BigInt(count * SEGMENT);
const filesOf = async ({ dir }: WalStore) =>
  (await readdir(dir))
    .filter((name) => /^[0-9A-F]{24}$/.test(name))
    .sort()
    .map((name) => join(dir, name));

/** Runs one retention check on a full disk, and returns the number of the first remaining segment. */
async function runRetention(log: WalStore, grows: boolean, overrides: Partial<RetentionOptions>): Promise<number> {
  const duties = new Duties(() => undefined);
  await new Retention({
    free: () => Promise.resolve(0),
    unarchived: () => null,
    lowestCopy: () => log.from,
    streamingCopies: () => [],
    keepBytes: SEGMENT,
    dir: log.dir,
    report: () => undefined,
    reserveDiskSpace: () => Promise.resolve(),
    reportProblems: () => undefined,
    duties,
    ...overrides,
  }).enforce(log, grows);
  expect(duties.all[0]?.hasSucceeded).toBe(true);
  return inSegments(log.from);
}

describe("a witness on a full disk", () => {
  it("removes nothing while no leader sends WAL, since it may hold the only copy of these commits", async () => {
    const { log } = await createStore(12);
    expect(await runRetention(log, false, {})).toBe(1);
    expect(await runRetention(log, true, {})).toBe(9);
    await log.close();
  });

  it("keeps WAL that a streaming node needs, unless that node can no longer be served", async () => {
    const { log } = await createStore(12);
    expect(await runRetention(log, true, { streamingCopies: () => [segments(7), segments(13)] })).toBe(3);
    expect(await runRetention(log, true, { streamingCopies: () => [segments(2), segments(13)] })).toBe(9);
    await log.close();
  });
});

it.each([
  ["is retained", { archived: 7, keep: 100, freeMb: 9000, grows: true }, 3],
  ["is not retained without backups", { archived: null, keep: 100, freeMb: 9000, grows: true }, 9],
  ["is retained beyond rejoin.keep_wal", { archived: 5, keep: 3, freeMb: 9000, grows: true }, 1],
  ["is limited before disk space is low", { archived: 0, keep: 100, freeMb: 1278, grows: true }, 3],
  ["is not retained on a small disk", { archived: 0, keep: 100, freeMb: 1100, grows: true }, 9],
  ["stays on a full disk after the loss of the leader", { archived: 7, keep: 1, freeMb: 0, grows: false }, 3],
])("unarchived WAL that all data nodes have %s", async (_, { archived, keep, freeMb, grows }, first) => {
  const { log } = await createStore(12);
  const options = {
    lowestCopy: () => log.flushedTo,
    unarchived: () => (archived === null ? null : segments(archived)),
    keepBytes: keep * SEGMENT,
    free: () => Promise.resolve(freeMb * 2 ** 20),
  };
  expect(await runRetention(log, grows, options)).toBe(first);
  await log.close();
});

describe("a record that spans many segments", () => {
  /** The record begins in segment 3 and ends with segment 12. */
  async function logWith(receivedFraction: number): Promise<WalStore> {
    const { log, wal } = await createStore(2);
    await log.append(2n, [wal.next(SEGMENT / 2)]);
    const pages = (9.5 * SEGMENT) / 8192;
    await log.append(2n, [longRecord(log.flushedTo, pages, SEGMENT).subarray(0, receivedFraction * pages * 8192)]);
    return log;
  }

  it.each([
    ["while it is being received", 0.875, 3.5],
    ["if it is the last record", 1, 13],
  ])("keeps its beginning %s, so that the position is known after a restart", async (_, part, end) => {
    const log = await logWith(part);
    await runRetention(log, true, { lowestCopy: () => log.flushedTo });
    await log.removeBefore(log.flushedTo);
    await log.close();
    const reopened = await WalStore.open(log.dir, CURRENT_USER);
    expect(reopened?.position).toEqual({ timeline: 2n, lsn: segments(end) });
    await reopened?.close();
  });

  it("keeps its beginning for a node that has only part of it", async () => {
    const log = await logWith(1);
    await log.append(2n, [new NoopRecords(segments(13), SEGMENT).next(8 * SEGMENT)]);
    const free = () => Promise.resolve(2 ** 40);
    expect(await runRetention(log, true, { free, lowestCopy: () => segments(12) })).toBe(3);
    expect(await runRetention(log, true, { free, lowestCopy: () => segments(17) })).toBe(13);
    await log.close();
  });
});

describe("WAL store of a witness", () => {
  it("fails to open if its files were removed, since it would vote with less than it acknowledged", async () => {
    const { log } = await createStore(2);
    await log.close();
    for (const file of await filesOf(log)) await rm(file);
    await expect(WalStore.open(log.dir, CURRENT_USER)).rejects.toMatchObject({ code: "wal_missing" });
  });

  it("fails to open if it is damaged where a crash cannot have torn it", async () => {
    const { log } = await createStore(4);
    await log.close();
    await writeFile((await filesOf(log)).at(-2) ?? "", Buffer.alloc(SEGMENT));
    await expect(WalStore.open(log.dir, CURRENT_USER)).rejects.toMatchObject({
      code: "wal_damaged",
      message: expect.stringContaining("0/300000"),
    });
  });

  it("may begin within a switch record", async () => {
    const { log } = await createStore(0);
    await log.append(2n, [pageAt(segments(1), 8), Buffer.alloc(SEGMENT - 8192)]);
    await log.append(2n, [new NoopRecords(segments(2), SEGMENT).next(SEGMENT)]);
    await log.close();
    const reopened = await WalStore.open(log.dir, CURRENT_USER);
    expect(reopened?.position).toEqual({ timeline: 2n, lsn: segments(3) });
    await reopened?.close();
  });

  it("keeps both changes if old WAL is removed while the history changes", async () => {
    const { log } = await createStore(4);
    const begins = log.flushedTo;
    await log.branch({ timeline: 3n, ancestors: [{ timeline: 2n, end: begins }] }, begins);
    // Timeline 3 has no record here, so another leader can continue timeline 2.
    await Promise.all([log.removeBefore(3n * BigInt(SEGMENT)), log.resume()]);
    await log.close();
    const reopened = await WalStore.open(log.dir, CURRENT_USER);
    const history = { timeline: 2n, ancestors: [] };
    expect([inSegments(reopened?.from ?? 0n), reopened?.history, reopened?.position]).toEqual([
      3,
      history,
      log.position,
    ]);
    await reopened?.close();
  });

  it("keeps all flushed WAL after a crash during the removal of old WAL", async () => {
    const { log } = await createStore(4);
    const { position } = log;
    await log.close();
    const [oldest = ""] = (await readdir(log.dir)).filter((name) => name.startsWith("00000002")).sort();
    await rm(join(log.dir, oldest));
    const reopened = await WalStore.open(log.dir, CURRENT_USER);
    expect([inSegments(reopened?.from ?? 0n), reopened?.position]).toEqual([2, position]);
    await reopened?.close();
  });

  it("keeps its position if a power failure restores some removed segments", async () => {
    const { log } = await createStore(6);
    const { position } = log;
    await log.close();
    const [, second = "", third = ""] = (await readdir(log.dir)).filter((name) => name.startsWith("00000002")).sort();
    for (const name of [second, third]) await rm(join(log.dir, name));
    const reopened = await WalStore.open(log.dir, CURRENT_USER);
    expect([inSegments(reopened?.from ?? 0n), reopened?.position]).toEqual([4, position]);
    await reopened?.close();
  });

  it("changes nothing after close, since another store may use the directory", async () => {
    const { log } = await createStore(4);
    await log.close();
    const before = await readdir(log.dir);
    await log.removeBefore(3n * BigInt(SEGMENT));
    expect(await readdir(log.dir)).toEqual(before);
  });

  it("removes its oldest WAL while growing on a nearly full disk, even if a node needs it", async () => {
    const { log } = await createStore(8);
    const held: number[] = [];
    const check = async (freeSegments: number, grows: boolean) =>
      new Retention({
        free: () => Promise.resolve(freeSegments * SEGMENT),
        unarchived: () => null,
        lowestCopy: () => BigInt(SEGMENT),
        streamingCopies: () => [],
        keepBytes: 2 ** 32,
        dir: log.dir,
        report: () => undefined,
        reserveDiskSpace: async () => void held.push(freeSegments),
        reportProblems: () => undefined,
        duties: new Duties(() => undefined),
      }).enforce(log, grows);
    await check(9, true);
    await check(2, false);
    expect([inSegments(log.from), held]).toEqual([1, [9]]);
    await check(6, true);
    expect([inSegments(log.from), held]).toEqual([3, [9]]);
    await check(0, true);
    // The newest segments are kept.
    expect(inSegments(log.from)).toBe(5);
    await log.close();
  });
});
