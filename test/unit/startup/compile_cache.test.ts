import { isAscii } from "node:buffer";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

test("the cached program is ASCII, so that its source takes one byte of memory per character", () => {
  expect(isAscii(readFileSync(join(import.meta.dirname, "../../../dist/program.js")))).toBe(true);
});
