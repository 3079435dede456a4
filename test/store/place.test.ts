import { cp, mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { placeOf } from "../../src/store/place.js";
import { tempDir } from "../temp_dir.js";

test("a directory keeps its identity when renamed, and a copy has a different one", async () => {
  const home = await tempDir();
  const [state, renamed, copy] = ["state", "renamed", "copy"].map((name) => join(home, name)) as [
    string,
    string,
    string,
  ];
  await mkdir(state);
  const place = await placeOf(state);
  expect(place).toMatch(/^\d+\.\d+$/);
  await rename(state, renamed);
  expect(await placeOf(renamed)).toBe(place);
  await cp(renamed, copy, { recursive: true, preserveTimestamps: true });
  expect(await placeOf(copy)).not.toBe(place);
  expect(await placeOf(copy)).toBe(await placeOf(copy));
});
