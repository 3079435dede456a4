import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { wrapNotes } from "../../../../src/cli/output/help_notes.js";

test("refills prose, and keeps paragraphs apart", () => {
  expect(wrapNotes("\none two three\nfour\n\nfive", 10)).toBe("\none two\nthree four\n\nfive");
});

test("aligns explanations, and puts that of a long example below it", () => {
  const notes = "Examples:\n  a      one two three\n         four\n  abc  five\n  a long example  six\n  key = 1";
  expect(wrapNotes(notes, 20).split("\n")).toEqual([
    "Examples:",
    "  a    one two three",
    "       four",
    "  abc  five",
    "  a long example",
    "       six",
    "  key = 1",
  ]);
});

test("a wrapped command has the same arguments in a shell", () => {
  const wrapped = wrapNotes(`  printf %s, --to 'one two three' "four five six" seven`, 30);
  expect(wrapped.split("\n").filter((line) => line.length > 30)).toEqual([]);
  expect(execFileSync("sh", ["-c", wrapped], { encoding: "utf8" })).toBe("--to,one two three,four five six,seven,");
});
