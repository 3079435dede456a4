import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DatabasesFile } from "../../../../../src/features/pooler/service/databases_file.js";
import { tempDir } from "../../../../support/temp_dir.js";

const SHOP = [{ name: "shop", options: { password: "grün" } }];

test.each([
  ["UTF-16", Buffer.from("\uFEFFshop = password=grün\r\n", "utf16le"), SHOP],
  [
    "Latin-1 in a comment",
    Buffer.concat([Buffer.from("; grün\n", "latin1"), Buffer.from("shop = password=grün")]),
    SHOP,
  ],
  ["Latin-1 in a value", Buffer.from("shop = password=grün", "latin1"), null],
])("a file with %s is read exactly, or refused", async (_, bytes, lines) => {
  const path = join(await tempDir(), "databases.ini");
  await writeFile(path, bytes);
  const file = new DatabasesFile(path);
  expect([file.lines, file.problem?.code]).toEqual([lines, lines === null ? "databases_file_invalid" : undefined]);
});
