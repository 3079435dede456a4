import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Lsn } from "../../src/core/log/lsn.js";
import type { OsUser } from "../../src/platform/os_user.js";
import { Retention, type RetentionOptions } from "../../src/witness/retention.js";
import { WalLog } from "../../src/witness/wal_log.js";
import { tempDir } from "../temp_dir.js";
import { longRecord, NoopRecords, pageAt } from "./noop_records.js";

const SEGMENT = 2 ** 20;
const AS_OURSELVES: OsUser = { name: "tester", uid: 0, gid: 0, drop: false };

/** Creates a WAL store with this number of whole segments on timeline 2. */
async function logOf(segments: number): Promise<{ readonly log: WalLog; readonly wal: NoopRecords }> {
  const log = await WalLog.begin(join(await tempDir(), "wal"), AS_OURSELVES, {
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
const filesOf = async ({ dir }: WalLog) =>
  (await readdir(dir))
    .filter((name) => /^[0-9A-F]{24}$/.test(name))
    .sort()
    .map((name) => join(dir, name));

/** Runs one retention check on a full disk, and returns the number of the first remaining segment. */
async function shortened(log: WalLog, grows: boolean, more: Partial<RetentionOptions>): Promise<number> {
  await new Retention({
    free: () => Promise.resolve(0),
    lowestCopy: () => log.from,
    streamingCopies: () => [],
    keepBytes: SEGMENT,
    dir: log.dir,
    report: () => undefined,
    holdRoom: () => Promise.resolve(),
    troubles: () => undefined,
    warn: (text, cause) => expect.unreachable(`${text}: ${String(cause)}`),
    ...more,
  }).look(log, grows);
  return inSegments(log.from);
}

describe("a witness on a full disk", () => {
  it("removes nothing while no leader sends WAL, since it may hold the only copy of these commits", async () => {
    const { log } = await logOf(12);
    expect(await shortened(log, false, {})).toBe(1);
    expect(await shortened(log, true, {})).toBe(9);
    await log.close();
  });

  it("keeps WAL that a streaming node needs, unless that node can no longer be served", async () => {
    const { log } = await logOf(12);
    expect(await shortened(log, true, { streamingCopies: () => [segments(7), segments(13)] })).toBe(3);
    expect(await shortened(log, true, { streamingCopies: () => [segments(2), segments(13)] })).toBe(9);
    await log.close();
  });
});

describe("a record that spans many segments", () => {
  /** The record begins in segment 3 and ends with segment 12. */
  async function logWith(pagesCome: number): Promise<WalLog> {
    const { log, wal } = await logOf(2);
    await log.append(2n, [wal.next(SEGMENT / 2)]);
    const pages = (9.5 * SEGMENT) / 8192;
    await log.append(2n, [longRecord(log.flushedTo, pages, SEGMENT).subarray(0, pagesCome * pages * 8192)]);
    return log;
  }

  it.each([
    ["while it is being received", 0.875, 3.5],
    ["if it is the last record", 1, 13],
  ])("keeps its beginning %s, so that the position is known after a restart", async (_, part, end) => {
    const log = await logWith(part);
    await shortened(log, true, { lowestCopy: () => log.flushedTo });
    await log.forget(log.flushedTo);
    await log.close();
    const again = await WalLog.open(log.dir, AS_OURSELVES);
    expect(again?.position).toEqual({ timeline: 2n, lsn: segments(end) });
    await again?.close();
  });

  it("keeps its beginning for a node that has only part of it", async () => {
    const log = await logWith(1);
    await log.append(2n, [new NoopRecords(segments(13), SEGMENT).next(8 * SEGMENT)]);
    const free = () => Promise.resolve(2 ** 40);
    expect(await shortened(log, true, { free, lowestCopy: () => segments(12) })).toBe(3);
    expect(await shortened(log, true, { free, lowestCopy: () => segments(17) })).toBe(13);
    await log.close();
  });
});

describe("WAL store of a witness", () => {
  it("fails to open if its files were removed, since it would vote with less than it acknowledged", async () => {
    const { log } = await logOf(2);
    await log.close();
    for (const file of await filesOf(log)) await rm(file);
    await expect(WalLog.open(log.dir, AS_OURSELVES)).rejects.toMatchObject({ code: "wal_missing" });
  });

  it("fails to open if it is damaged where a crash cannot have torn it", async () => {
    const { log } = await logOf(4);
    await log.close();
    await writeFile((await filesOf(log)).at(-2) ?? "", Buffer.alloc(SEGMENT));
    await expect(WalLog.open(log.dir, AS_OURSELVES)).rejects.toMatchObject({
      code: "wal_damaged",
      message: expect.stringContaining("0/300000"),
    });
  });

  it("may begin within a switch record", async () => {
    const { log } = await logOf(0);
    await log.append(2n, [pageAt(segments(1), 8), Buffer.alloc(SEGMENT - 8192)]);
    await log.append(2n, [new NoopRecords(segments(2), SEGMENT).next(SEGMENT)]);
    await log.close();
    const again = await WalLog.open(log.dir, AS_OURSELVES);
    expect(again?.position).toEqual({ timeline: 2n, lsn: segments(3) });
    await again?.close();
  });

  it("keeps both changes if old WAL is removed while the history changes", async () => {
    const { log } = await logOf(4);
    const begins = log.flushedTo;
    await log.branch({ timeline: 3n, ancestors: [{ timeline: 2n, end: begins }] }, begins);
    // Timeline 3 has no record here, so another leader can continue timeline 2.
    await Promise.all([log.forget(3n * BigInt(SEGMENT)), log.resume()]);
    await log.close();
    const again = await WalLog.open(log.dir, AS_OURSELVES);
    const history = { timeline: 2n, ancestors: [] };
    expect([inSegments(again?.from ?? 0n), again?.history, again?.position]).toEqual([3, history, log.position]);
    await again?.close();
  });

  it("keeps all flushed WAL after a crash during the removal of old WAL", async () => {
    const { log } = await logOf(4);
    const { position } = log;
    await log.close();
    const [oldest = ""] = (await readdir(log.dir)).filter((name) => name.startsWith("00000002")).sort();
    await rm(join(log.dir, oldest));
    const again = await WalLog.open(log.dir, AS_OURSELVES);
    expect([inSegments(again?.from ?? 0n), again?.position]).toEqual([2, position]);
    await again?.close();
  });

  it("keeps its position if a power failure restores some removed segments", async () => {
    const { log } = await logOf(6);
    const { position } = log;
    await log.close();
    const [, second = "", third = ""] = (await readdir(log.dir)).filter((name) => name.startsWith("00000002")).sort();
    for (const name of [second, third]) await rm(join(log.dir, name));
    const again = await WalLog.open(log.dir, AS_OURSELVES);
    expect([inSegments(again?.from ?? 0n), again?.position]).toEqual([4, position]);
    await again?.close();
  });

  it("changes nothing after close, since another store may use the directory", async () => {
    const { log } = await logOf(4);
    await log.close();
    const before = await readdir(log.dir);
    await log.forget(3n * BigInt(SEGMENT));
    expect(await readdir(log.dir)).toEqual(before);
  });

  it("removes its oldest WAL while growing on a nearly full disk, even if a node needs it", async () => {
    const { log } = await logOf(8);
    const held: number[] = [];
    const look = async (freeSegments: number, grows: boolean) =>
      new Retention({
        free: () => Promise.resolve(freeSegments * SEGMENT),
        lowestCopy: () => BigInt(SEGMENT),
        streamingCopies: () => [],
        keepBytes: 2 ** 32,
        dir: log.dir,
        report: () => undefined,
        holdRoom: async () => void held.push(freeSegments),
        troubles: () => undefined,
        warn: (text, cause) => expect.unreachable(`${text}: ${String(cause)}`),
      }).look(log, grows);
    await look(9, true);
    await look(2, false);
    expect([inSegments(log.from), held]).toEqual([1, [9]]);
    await look(6, true);
    expect([inSegments(log.from), held]).toEqual([3, [9]]);
    await look(0, true);
    // The newest segments are kept.
    expect(inSegments(log.from)).toBe(5);
    await log.close();
  });
});
