import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../temp_dir.js";
import { mayMatchTags } from "./tagged_files.js";

/** In two parts, because vitest would find the tag in this file. */
const MODULE_TAG = ["@module", "tag"].join("-");
const FILES = {
  option: 'test("a", { tags: ["gate"] }, run);',
  variable: 'const tags = isDirectory ? ["wording", "gate"] : [];',
  module: `/** ${MODULE_TAG} gate */`,
  both: `/**\n * ${MODULE_TAG} gate-newest\n * ${MODULE_TAG} gate\n */`,
  newest: `/** ${MODULE_TAG} gate-newest */`,
  imports: 'import {\n  scenario,\n} from "./option.js";',
  indirect: 'await import("./imports.js");',
  cycle: 'import "./cycle.js"; import "./missing.js"; query("create role gate");',
};

async function selected(...filters: string[]): Promise<readonly string[]> {
  const directory = await tempDir();
  const pathOf = (name: string) => join(directory, `${name}.ts`);
  for (const [name, text] of Object.entries(FILES)) await writeFile(pathOf(name), text);
  const isSelected = mayMatchTags(filters);
  return Object.keys(FILES).filter((name) => isSelected(pathOf(name)));
}

test("a tag selects the files that name it, themselves or through their imports", async () => {
  expect(await selected("gate")).toEqual(["option", "variable", "module", "both", "imports", "indirect"]);
  expect(await selected("gate-newest")).toEqual(["both", "newest"]);
  expect(await selected("gate", "gate-newest")).toEqual(["both"]);
});

test.for([[], ["!gate"], ["not gate"], ["gate || wording"], ["gate*"]])("%j excludes no file", async (filters) => {
  expect(await selected(...filters)).toEqual(Object.keys(FILES));
});
