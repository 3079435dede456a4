import { expect, test } from "vitest";
import { findChownByPath } from "../../../../tools/lint/chown_by_path.js";

const PLANTED = `
import { chown, lchownSync as give, fchownSync, type FileHandle } from "node:fs";
import fs from "node:fs/promises";
declare const handle: FileHandle, run: (program: string, ...args: string[]) => void;
fs.lchown("/a", 1, 1);
run("chown", "nobody", "/a");
handle.chown(1, 1);
fchownSync(3, 1, 1);
export const advice = "run sudo chown nobody /a";
`;

test("finds exactly the calls that change an owner by path", () => {
  expect(findChownByPath([{ path: "src/planted.ts", text: PLANTED }])).toEqual([
    "src/planted.ts:2: chown",
    "src/planted.ts:2: lchownSync as give",
    'src/planted.ts:5: fs.lchown("/a", 1, 1)',
    'src/planted.ts:6: run("chown", "nobody", "/a")',
  ]);
});
