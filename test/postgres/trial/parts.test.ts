import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { partsOf, settingValue } from "../../../src/postgres/trial/parts.js";
import { tempDir } from "../../temp_dir.js";

test("follows Debian's include_dir line, whose comment also contains quotes", async () => {
  const folder = await tempDir();
  const include = "include_dir = 'conf.d'\t\t\t# include files ending in '.conf' from";
  await writeFile(join(folder, "postgresql.conf"), `work_mem = 5MB\n${include}\n`);
  await mkdir(join(folder, "conf.d"));
  expect((await partsOf(folder)).map(({ name }) => name)).toEqual(["work_mem"]);
  await writeFile(join(folder, "conf.d", "own.conf"), "work_mem = '6MB' # as 'ever'\n");
  expect((await partsOf(folder)).map(settingValue)).toEqual(["6MB"]);
});
