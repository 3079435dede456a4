import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findConfigLocation } from "../../../../src/features/adoption/config_location.js";
import { tempDir } from "../../../support/temp_dir.js";

test("finds a Debian cluster by data_directory, also if Patroni moved it to an included file", async () => {
  const root = await tempDir();
  const files = {
    "15/plain/postgresql.conf": "data_directory = '/srv/plain'\t# use data in another directory\n",
    "15/main/postgresql.conf": "include 'postgresql.base.conf'\nport = '5432'\n",
    "15/main/postgresql.base.conf": "data_directory = '/srv/main'\n",
    "15/notes": "not a directory",
  };
  for (const [path, text] of Object.entries(files)) {
    await mkdir(join(root, path, ".."), { recursive: true });
    await writeFile(join(root, path), text);
  }
  expect(await findConfigLocation("/srv/plain", root)).toMatchObject({
    dir: join(root, "15/plain"),
    debian: "15 plain",
  });
  expect(await findConfigLocation("/srv/main", root)).toMatchObject({ dir: join(root, "15/main"), debian: "15 main" });
  expect(await findConfigLocation("/srv/other", root)).toMatchObject({ dir: "/srv/other", debian: null });
});
