import { stat } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Reserve, SLICE_BYTES } from "../../../../src/sidecar/state_files/reserve.js";
import { tempDir } from "../../../support/temp_dir.js";

const MB = 2 ** 20;

async function heldReserve() {
  const path = join(await tempDir(), "reserve");
  const reserve = new Reserve(path, 2 * MB);
  await reserve.hold();
  return { reserve, size: async () => (await stat(path)).size, blocks: async () => (await stat(path)).blocks * 512 };
}

/** Returns a write that fails `tries` times and then succeeds. */
function fullFor(tries: number, code = "ENOSPC") {
  let remaining = tries;
  return async () => {
    if (remaining-- > 0) throw new Error("cannot write it", { cause: Object.assign(new Error("no"), { code }) });
    return "written";
  };
}

test("allocates real blocks, and allocates them again after they were freed", async () => {
  const { reserve, size, blocks } = await heldReserve();
  expect(await blocks()).toBeGreaterThanOrEqual(2 * MB);
  await reserve.free();
  expect(await size()).toBe(0);
  await Promise.all([reserve.hold(), reserve.hold()]);
  expect(await size()).toBe(2 * MB);
});

test("frees one slice per retry of a write on a full disk, and fails when exhausted", async () => {
  const { reserve, size } = await heldReserve();
  expect(await reserve.retryOnDiskFull(fullFor(3))).toBe("written");
  expect(await size()).toBe(2 * MB - 3 * SLICE_BYTES);
  await expect(reserve.retryOnDiskFull(fullFor(100))).rejects.toThrow("cannot write it");
  expect(await size()).toBe(0);
});

test("frees nothing on other errors", async () => {
  const { reserve, size } = await heldReserve();
  await expect(reserve.retryOnDiskFull(fullFor(1, "EIO"))).rejects.toThrow("cannot write it");
  expect(await size()).toBe(2 * MB);
});

test("passes ENOSPC on if no reserve is allocated", async () => {
  const reserve = new Reserve(join(await tempDir(), "reserve"), MB);
  await expect(reserve.retryOnDiskFull(fullFor(1))).rejects.toThrow("cannot write it");
});
