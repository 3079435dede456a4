import * as fc from "fast-check";
import { expect, test } from "vitest";
import { mergeDocuments } from "../../../../src/features/settings/decide.js";
import { diffLines } from "../../../../src/features/settings/text.js";

test("a diff of lines contains both lists in their order", async () => {
  const lines = fc.array(fc.constantFrom("a", "b", "c", ""), { maxLength: 8 });
  await fc.assert(
    fc.property(lines, lines, (from, to) => {
      const without = (sign: string) => diffLines(from, to).flatMap((line) => (line[0] === sign ? [] : line.slice(2)));
      expect([without("+"), without("-")]).toEqual([from, to]);
    }),
    { seed: 49 },
  );
  expect(diffLines(["a", "b", "c"], ["a", "x", "c"])).toEqual(["  a", "- b", "+ x", "  c"]);
});

const BASE = { settings: { a: "1", b: "1", c: "1" }, hba: ["x"], ident: null };

test("changes of different settings are merged, and so are equal changes", () => {
  const mine = { ...BASE, settings: { a: "2", b: "1", d: "2" } };
  const theirs = { settings: { a: "2", b: "3", c: "1" }, hba: ["y"], ident: null };
  expect(mergeDocuments(BASE, mine, theirs)).toEqual({
    document: { settings: { a: "2", b: "3", d: "2" }, hba: ["y"], ident: null },
    conflicts: [],
  });
});

test("different changes of one parameter, or of the hba lines, conflict", () => {
  const mine = { settings: { a: "2", c: "1" }, hba: ["x", "y"], ident: null };
  const theirs = { settings: { a: "3", b: "3", c: "1" }, hba: ["z", "x"], ident: null };
  expect(mergeDocuments(BASE, mine, theirs).conflicts).toEqual(["a", "b", "hba"]);
});
