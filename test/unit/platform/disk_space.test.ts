import { tmpdir } from "node:os";
import { describe, expect, it } from "vitest";
import { checkDiskSpace, describeSpaceShortage } from "../../../src/platform/disk_space.js";

describe("disk space check", () => {
  it("accepts a small size and rejects more than the free space", async () => {
    expect(await describeSpaceShortage(tmpdir(), 1, 0)).toBeNull();
    expect(await describeSpaceShortage(tmpdir(), 2 ** 60, 0)).toMatch(/\d+ MB.*\d+ MB/);
    expect(await describeSpaceShortage(tmpdir(), 1, 2 ** 60)).not.toBeNull();
    await expect(checkDiskSpace([{ directory: tmpdir(), bytes: 2 ** 60 }], 0)).rejects.toThrow(
      expect.objectContaining({ code: "ENOSPC" }),
    );
  });
});
