import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { AdaptiveWriter } from "../../../src/witness/segment_files.js";
import { tempDir } from "../../support/temp_dir.js";

test("a write is synchronous only if that is allowed, it is small, and the previous write was fast", async () => {
  const path = join(await tempDir(), "segment");
  const file = await open(path, "w");
  onTestFinished(() => file.close());
  let [nowMs, stepMs] = [0, 0];
  const clock = vi.spyOn(performance, "now").mockImplementation(() => {
    nowMs += stepMs;
    return nowMs;
  });
  onTestFinished(() => clock.mockRestore());
  const inThread = vi.spyOn(file, "writev");
  const writes = new AdaptiveWriter();
  let all = Buffer.alloc(0);
  const blocks = async (bytes: number, takesMs: number) => {
    const chunk = Buffer.alloc(bytes, all.length % 251);
    stepMs = takesMs;
    inThread.mockClear();
    expect(await writes.write(file, [chunk], bytes, all.length)).toBe(bytes);
    all = Buffer.concat([all, chunk]);
    return inThread.mock.calls.length === 0;
  };
  expect([await blocks(10, 1), await blocks(10, 1)]).toEqual([false, false]);
  writes.mayBlock = true;
  expect([await blocks(10, 1), await blocks(2 ** 20, 1)]).toEqual([true, false]);
  expect([await blocks(10, 50), await blocks(10, 1), await blocks(10, 1)]).toEqual([true, false, true]);
  expect((await readFile(path)).equals(all)).toBe(true);
});
