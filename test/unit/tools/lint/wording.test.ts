import { expect, test } from "vitest";
import { wordingAssertions } from "../../../../tools/lint/wording.js";

const PRODUCT = `
  fail("the disk is full: no space left on device; run quorate move switch");
  fail("could not reach " + node + " in time");
  query("select one from another");
  if (error.message.includes("is starting up")) retry();`;

function phrasesIn(text: string): readonly string[] {
  const tests = [
    { path: "test/a.test.ts", text },
    { path: "test/fake.ts", text: 'export const fake = () => fail("disk is full");' },
  ];
  return wordingAssertions([{ path: "src/a.ts", text: PRODUCT }], tests).map(({ phrase }) => phrase);
}

test.each([
  'expect(text).toContain("disk is full")',
  'expect(result).toEqual([expect.objectContaining({ text: "disk is full" })])',
  "waitForLine(/\\bdisk is full\\b/)",
  'waitForLine(new RegExp("disk is full"))',
  'lines.find((line) => line === "disk is full")',
  'expect(text).toBe("today disk is full again")',
  'const FULL = "disk is full"; expect(text).toBe(FULL)',
  'test.each([["could not reach", "disk is full"]])("%s", (input, text) => expect(run(input)).toBe(text))',
  'const ROWS = [[1, "disk is full"]]; for (const [input, text] of ROWS) expect(run(input)).toBe(text)',
  'const fails = (text) => expect(run).toThrow(text); fails("disk is full")',
])("finds %s", (text) => {
  expect(phrasesIn(text)).toEqual(["disk is full"]);
});

test.each([
  'test("disk is full", () => expect(free, "disk is full").toBe(0))',
  'test("text", { tags: ["wording"] }, () => expect(text).toMatch(/disk is full/))',
  'const ROWS = [[1, /disk is full/]]; test.each(ROWS)("", { tags: ["wording"] }, (n, text) => expect(n).toMatch(text))',
  `/** @module-${"tag"} wording */ expect(text).toMatch(/disk is full/)`,
  'expect(run("disk is full")).toBe("disk is full")',
  'import { fake } from "./fake.js"; expect(fake).toThrow("disk is full")',
  'expect(text).toContain("run quorate move switch")',
  'expect(text).toContain("no space left on device")',
  'expect(text).toContain("is starting up")',
  'expect(text).toContain("one from")',
  'expect(text).toContain("he disk")',
])("accepts %s", (text) => {
  expect(phrasesIn(text)).toEqual([]);
});
