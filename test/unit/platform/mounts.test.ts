import { expect, test } from "vitest";
import { isHiddenFromProcess, isMissingFromMounts } from "../../../src/platform/mounts.js";
import { tempDir } from "../../support/temp_dir.js";

const HOST = `
21 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw
22 21 0:20 / /proc rw - proc proc rw
23 21 254:1 /vol /var/lib/my\\040data rw - ext4 /dev/vdb rw`;
const ROOT = "176 117 0:57 / / rw,relatime - overlay overlay rw";
const HOSTNAME = "208 176 254:0 /docker/1/hostname /etc/hostname rw - ext4 /dev/vda rw";
const DATA = "/var/lib/postgresql/15/main";

test.each([
  ["a container with single files mounted from the host", DATA, [ROOT, HOSTNAME], true],
  [
    "a container with the directory as a volume",
    DATA,
    [ROOT, `209 176 254:0 ${DATA} /data rw - ext4 /dev/vda rw`],
    false,
  ],
  [
    "a container with a parent directory as a volume",
    DATA,
    [ROOT, "209 176 254:0 /var/lib /x rw - ext4 /dev/vda rw"],
    false,
  ],
  [
    "a container with the same path on another device",
    DATA,
    [ROOT, `209 176 254:1 ${DATA} ${DATA} rw - ext4 /dev/vdb rw`],
    true,
  ],
  [
    "a container whose root is a directory on the same device",
    DATA,
    ["176 117 254:0 /lxc/c1 / rw - ext4 /dev/vda rw"],
    true,
  ],
  [
    "a volume on a second device",
    "/var/lib/my data/pg",
    [ROOT, "209 176 254:1 /vol/pg /data rw - ext4 /dev/vdb rw"],
    false,
  ],
  [
    "a volume that does not contain the directory",
    "/var/lib/my data/pg",
    [ROOT, "209 176 254:1 /vol/pg2 /d rw - ext4 /dev/vdb rw"],
    true,
  ],
  ["a process on the host", DATA, HOST.split("\n"), false],
  ["a process in a chroot", DATA, [HOSTNAME], false],
])("%s: %s", (_, path, processMounts, isolated) => {
  expect(isMissingFromMounts(processMounts.join("\n"), HOST, path)).toBe(isolated);
});

test("a local process and an exited process do not count as isolated from the directory", async () => {
  const directory = await tempDir();
  expect([isHiddenFromProcess(process.pid, directory), isHiddenFromProcess(2 ** 30, directory)]).toEqual([
    false,
    false,
  ]);
});
