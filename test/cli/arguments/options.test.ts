import { chown, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { foreignFile } from "../../../src/cli/arguments/options.js";
import { NEEDS_ROOT } from "../../setup/skip.js";
import { tempDir } from "../../temp_dir.js";

test("root does not implicitly load a file that another user owns in that user's directory", NEEDS_ROOT, async () => {
  const folder = await tempDir();
  const file = join(folder, "quorate.yaml");
  expect(foreignFile(file)).toBeNull();
  await writeFile(file, "");
  expect(foreignFile(file)).toBeNull();
  await chown(file, 1000, 1000);
  expect(foreignFile(file), "in a directory owned by root").toBeNull();
  await chown(folder, 1000, 1000);
  expect(foreignFile(file)).toMatch(/\b1000\b/);
  expect(foreignFile(file, 1000)).toBeNull();
  await chown(file, 0, 0);
  expect(foreignFile(file)).toBeNull();
});
