import { tmpdir } from "node:os";
import { describe, expect, it } from "vitest";
import { checkRoom, NoRoom, obstacleTo } from "../../src/platform/disk_room.js";

describe("disk space check", () => {
  it("accepts a small size and rejects more than the free space", () => {
    expect(obstacleTo(tmpdir(), 1, 0)).toBeNull();
    expect(obstacleTo(tmpdir(), 2 ** 60, 0)).toMatch(/\d+ MB.*\d+ MB/);
    expect(obstacleTo(tmpdir(), 1, 2 ** 60)).not.toBeNull();
    expect(() => checkRoom([{ folder: tmpdir(), bytes: 2 ** 60 }], 0)).toThrow(NoRoom);
  });
});
