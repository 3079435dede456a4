import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readConfigParts, settingValue } from "../../../../src/postgres/validation/parts.js";
import { tempDir } from "../../../support/temp_dir.js";

test("follows Debian's include_dir line, whose comment also contains quotes", async () => {
  const dir = await tempDir();
  const include = "include_dir = 'conf.d'\t\t\t# include files ending in '.conf' from";
  await writeFile(join(dir, "postgresql.conf"), `work_mem = 5MB\n${include}\n`);
  await mkdir(join(dir, "conf.d"));
  expect((await readConfigParts(dir)).map(({ name }) => name)).toEqual(["work_mem"]);
  await writeFile(join(dir, "conf.d", "own.conf"), "work_mem = '6MB' # as 'ever'\n");
  expect((await readConfigParts(dir)).map(settingValue)).toEqual(["6MB"]);
});
