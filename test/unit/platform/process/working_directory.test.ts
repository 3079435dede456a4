import { expect, test, vi } from "vitest";
import { lookUpDirectory, worksIn } from "../../../../src/platform/process/working_directory.js";
import { tempDir } from "../../../support/temp_dir.js";

// Linux before 5.14 does this to a process that has dropped root privileges.
vi.mock("node:fs", async (importOriginal) => {
  const fs = await importOriginal<typeof import("node:fs")>();
  const readFileSync = (path: string, encoding: BufferEncoding) => {
    if (path.startsWith("/proc/self/fdinfo/")) throw Object.assign(new Error("permission denied"), { code: "EACCES" });
    return fs.readFileSync(path, encoding);
  };
  return { ...fs, readFileSync };
});

test.each([true, false])("compares directories without access to fdinfo (the disk responds: %s)", async (responds) => {
  const directories = [await lookUpDirectory(process.cwd()), await lookUpDirectory(await tempDir())];
  const results = directories.map((directory) => directory && worksIn(process.pid, { ...directory, responds }));
  expect(results).toEqual([true, false]);
});
