import { cp, mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { directoryIdentity } from "../../../../src/sidecar/state_files/directory_identity.js";
import { tempDir } from "../../../support/temp_dir.js";

test("a directory keeps its identity when renamed, and a copy has a different one", async () => {
  const rootDir = await tempDir();
  const [state, renamed, copy] = ["state", "renamed", "copy"].map((name) => join(rootDir, name)) as [
    string,
    string,
    string,
  ];
  await mkdir(state);
  const identity = await directoryIdentity(state);
  expect(identity).toMatch(/^\d+\.\d+$/);
  await rename(state, renamed);
  expect(await directoryIdentity(renamed)).toBe(identity);
  await cp(renamed, copy, { recursive: true, preserveTimestamps: true });
  expect(await directoryIdentity(copy)).not.toBe(identity);
  expect(await directoryIdentity(copy)).toBe(await directoryIdentity(copy));
});
