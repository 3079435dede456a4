import { randomBytes } from "node:crypto";
import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { compareWalSample, takeWalSample } from "../../../../../src/features/adoption/service/wal_sample.js";
import { segmentName } from "../../../../../src/postgres/data_directory/segment_name.js";
import { tempDir } from "../../../../support/temp_dir.js";

const SIZE = 1n << 20n;

/** Creates a data directory with consecutive segments of one timeline, starting at segment 0. */
async function walWith(segments: readonly Buffer[], timeline = 1n) {
  const dataDir = await tempDir();
  await mkdir(join(dataDir, "pg_wal"));
  for (const [i, bytes] of segments.entries())
    await writeFile(join(dataDir, "pg_wal", segmentName({ timeline, number: BigInt(i) }, SIZE)), bytes);
  return { dataDir, segmentBytes: SIZE };
}

const bytes = () => randomBytes(Number(SIZE));

test("a lagging standby matches the primary's WAL, and one with a different byte does not", async () => {
  const [a, b] = [bytes(), bytes()];
  const primary = await walWith([a, b]);
  const end = { timeline: 1n, lsn: SIZE + 5000n };
  // The bytes after the end of WAL are left over from a recycled segment.
  const behind = await takeWalSample(await walWith([a, Buffer.concat([b.subarray(0, 4000), bytes()])]), {
    timeline: 1n,
    lsn: SIZE + 4000n,
  });
  if (behind === null) throw new Error("expected a WAL sample");
  expect(behind.from).toBe(0n);
  expect(await compareWalSample(primary, end, behind)).toBe("same");
  const other = Buffer.from(b);
  other.writeUInt8(other.readUInt8(3999) ^ 1, 3999);
  const twin = await takeWalSample(await walWith([a, other]), { timeline: 1n, lsn: SIZE + 4000n });
  expect(twin === null ? null : await compareWalSample(primary, end, twin)).toBe("differs");
});

test("a standby that is ahead or on another timeline differs from the primary", async () => {
  const [a] = [bytes()];
  const primary = await walWith([a]);
  const ahead = await takeWalSample(await walWith([a]), { timeline: 1n, lsn: 5000n });
  const elsewhere = await takeWalSample(await walWith([a], 2n), { timeline: 2n, lsn: 4000n });
  for (const sample of [ahead, elsewhere])
    expect(sample === null ? null : await compareWalSample(primary, { timeline: 1n, lsn: 4096n }, sample)).toBe(
      "differs",
    );
});

test("WAL that the primary has removed cannot be compared", async () => {
  const [a, b] = [bytes(), bytes()];
  const primary = await walWith([a, b]);
  const sample = await takeWalSample(await walWith([a]), { timeline: 1n, lsn: 4000n });
  const first = (number: bigint) => join(primary.dataDir, "pg_wal", segmentName({ timeline: 1n, number }, SIZE));
  await rename(first(0n), first(7n));
  expect(sample === null ? null : await compareWalSample(primary, { timeline: 1n, lsn: SIZE }, sample)).toBe("gone");
});

test("ignores segments that the primary has removed if it still has a later sampled segment", async () => {
  const [a, b] = [bytes(), bytes()];
  const end = { timeline: 1n, lsn: SIZE + 4000n };
  const sample = await takeWalSample(await walWith([a, b]), end);
  const other = await takeWalSample(await walWith([a, bytes()]), end);
  if (sample === null || other === null) throw new Error("expected two WAL samples");
  const primary = await walWith([a, b]);
  const path = (number: bigint) => join(primary.dataDir, "pg_wal", segmentName({ timeline: 1n, number }, SIZE));
  await rename(path(0n), path(7n));
  expect(await compareWalSample(primary, end, sample)).toBe("same");
  expect(await compareWalSample(primary, end, other)).toBe("differs");
  // Older versions send a single digest of the whole sample.
  expect(await compareWalSample(primary, end, { ...sample, parts: undefined })).toBe("gone");
});
