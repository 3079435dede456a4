import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { API } from "typescript/sync";
import { expect, test } from "vitest";
import { findDynamicKeyReads } from "../../../../tools/lint/dynamic_keys.js";
import { tempDir } from "../../../support/temp_dir.js";

const PLANTED = `
declare const peers: Record<string, number>, name: string, index: number, list: readonly string[], known: "a" | "b", some: { a: 1; b: 2 };
export const bad = [peers[name], name in peers, { peers }.peers[name.trim()]];
export const good = [list[0], list[index], some[known], peers.a];
peers[name] = 1;
`;

test("finds exactly the reads by dynamic key", async () => {
  const root = await tempDir();
  await mkdir(join(root, "src"));
  const file = join(root, "src/planted.ts");
  await writeFile(file, PLANTED);
  using compiler = new API();
  const program = compiler.createProgram([file], { strict: true, noLib: true, types: [] });
  expect(findDynamicKeyReads(program, root)).toEqual([
    "src/planted.ts:3: peers[name]",
    "src/planted.ts:3: name in peers",
    "src/planted.ts:3: { peers }.peers[name.trim()]",
  ]);
});
