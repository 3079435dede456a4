import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { checkFreeSpace, whileSpaceRemains } from "../../../../src/sidecar/node/free_space.js";

const GB = 2 ** 30;
const disk = vi.hoisted(() => ({ bsize: 1, blocks: 0, bavail: 0 }));
vi.mock("node:fs/promises", async (original) => ({ ...(await original<object>()), statfs: async () => disk }));

const dataDir = join(tmpdir(), "no-pgdata");

test("a restore needs its size and a reserve for the running server", async () => {
  Object.assign(disk, { blocks: 20 * GB, bavail: 11 * GB });
  await checkFreeSpace(dataDir, 10 * GB);
  await expect(checkFreeSpace(dataDir, 10 * GB + 1)).rejects.toMatchObject({ code: "disk_full" });
});

test("a restore is aborted when only the reserve is left", async () => {
  Object.assign(disk, { blocks: 20 * GB, bavail: 11 * GB });
  const work = whileSpaceRemains(dataDir, new AbortController().signal, async (signal) => {
    disk.bavail = GB - 1;
    await once(signal, "abort");
    signal.throwIfAborted();
  });
  await expect(work).rejects.toMatchObject({ code: "disk_full" });
});
