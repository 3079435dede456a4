import { readdir } from "node:fs/promises";
import { expect, test } from "vitest";
import { InodeCounter } from "../../../src/platform/inodes.js";
import { tempDir } from "../../support/temp_dir.js";

test.each([
  { files: 0, ffree: 0 },
  { files: 1000, ffree: 0 },
  { files: 1000, ffree: -1 },
])("a writable file system that reports %o has no limit", async (info) => {
  const dir = await tempDir();
  expect(await new InodeCounter(async () => info).free(dir)).toBeUndefined();
  expect(await readdir(dir)).toEqual([]);
});

test("a count that falls to zero is used", async () => {
  const [dir, info] = [await tempDir(), { files: 1000, ffree: 5 }];
  const counter = new InodeCounter(async () => info);
  expect(await counter.free(dir)).toBe(5);
  info.ffree = 0;
  expect(await counter.free(dir)).toBe(0);
});
