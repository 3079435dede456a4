import { expect, test } from "vitest";
import type { ControlData } from "../../../../src/postgres/data_directory/control_data.js";
import { RMGR } from "../../../../src/postgres/data_directory/record_formats.js";
import { TailEffects } from "../../../../src/postgres/truncation/tail_effects.js";

const [REDO, BRANCH] = [1000, 2000];
const [APPLY, COMPRESSED, WILL_INIT, MAP_FORK] = [0x02, 0x04, 0x40, 2];

interface Block {
  readonly block?: number;
  readonly flags?: number;
  /** The LSN in the page's image. */
  readonly image?: number;
  readonly imageInfo?: number;
}

const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);

function body(blocks: readonly Block[], heapFlags = 0): Buffer {
  const headers = blocks.flatMap(({ block = 7, flags = 0, image, imageInfo = APPLY }, id) => [
    Buffer.from(image === undefined ? [id, flags, 0, 0] : [id, flags | 0x10, 0, 0, 8, 0, 0, 0, imageInfo]),
    words(1663, 5, 16_384, block),
  ]);
  const images = blocks.flatMap(({ image }) => (image === undefined ? [] : [words(0, image)]));
  return Buffer.concat([...headers, Buffer.from([255, 8]), ...images, words(0, heapFlags << 24)]);
}

const record = (rmgr: number, info: number, xid = 0) => ({ start: 2000n, end: 2100n, xid, rmgr, info, data: null });

function emptyTail(major = 18, checkpointNextXid = 100): TailEffects {
  const control = { redoLsn: BigInt(REDO), checkpointNextXid } as ControlData;
  return new TailEffects({ major, branch: { timeline: 1n, lsn: BigInt(BRANCH) }, control });
}

test.each<[string, boolean, number, Block]>([
  ["no image", false, RMGR.heap, {}],
  ["an image from the redo point", true, RMGR.heap, { image: REDO }],
  ["a second image", false, RMGR.heap, { image: REDO + 8 }],
  ["an image from after the branch point", true, RMGR.heap, { image: BRANCH + 8 }],
  ["a compressed image", true, RMGR.heap, { image: REDO + 8, imageInfo: APPLY | COMPRESSED }],
  ["an image for consistency checks", false, RMGR.heap, { image: 0, imageInfo: 0 }],
  ["an image that may be a copy", true, RMGR.gin, { image: REDO + 8 }],
  ["an initialization", true, RMGR.btree, { flags: WILL_INIT }],
  ["a hash page without an image", true, RMGR.hash, {}],
  ["an all-visible page without an image", true, RMGR.heap2, {}],
])("after a first record with %s, the page is read: %s", (_, isRead, rmgr, block) => {
  const tail = emptyTail();
  expect(tail.add(record(rmgr, 0x40), body([block]))).toBeNull();
  tail.add(record(rmgr, 0x40), body([{}]));
  expect(tail.pages).toHaveLength(isRead ? 1 : 0);
});

test("each block is judged by its own image", () => {
  const tail = emptyTail();
  tail.add(record(RMGR.heap, 0x20), body([{ image: BRANCH }, { block: 8, image: REDO }]));
  expect(tail.pages).toMatchObject([{ block: 8 }]);
});

test.each<[string, number, number, Block[], object[]]>([
  ["a delete", 0x10, 1, [{ image: 0 }], [{ block: 0, bits: [14] }]],
  ["a lock", 0x60, 1, [{ image: 0, block: 32_673 }], [{ block: 1, bits: [3] }]],
  ["an update's old page", 0x20, 1, [{ image: 0 }, { image: 0, block: 1 }], [{ bits: [2] }]],
  ["an update's new page", 0x20, 2, [{ image: 0 }, { image: 0, block: 1 }], [{ bits: [14] }]],
  ["a record that names the map", 0x10, 1, [{ image: 0 }, { flags: MAP_FORK, block: 0 }], []],
])("the visibility bits of %s", (_, type, flags, blocks, expected) => {
  const tail = emptyTail();
  tail.add(record(RMGR.heap, type), body(blocks, flags));
  expect([...tail.clearedBits.values()]).toMatchObject(expected);
});

test.each([
  [16, RMGR.xlog, 0xe0, "unsupported_record"],
  [17, RMGR.xlog, 0xe0, undefined],
  [18, RMGR.xlog, 0x10, "unsupported_record"],
  [18, RMGR.xlog, 0x80, "unsupported_record"],
  [18, RMGR.heap, 0x80, undefined],
  [18, RMGR.heap2, 0x00, "unsupported_record"],
  [19, RMGR.heap2, 0x40, "unsupported_record"],
  [19, 128, 0x00, "unsupported_record"],
])("version %i, resource manager %i, type %i: %s", (major, rmgr, type, code) => {
  expect(emptyTail(major).add(record(rmgr, type), body([]))?.code).toBe(code);
});

test("earlier records advance the first reusable transaction ID across a wraparound", () => {
  const tail = emptyTail(18, 2 ** 32 - 5);
  for (const xid of [4, 0, 2 ** 32 - 1]) tail.addEarlier(record(RMGR.heap, 0, xid));
  expect(tail.reusableXid).toBe(5);
});
