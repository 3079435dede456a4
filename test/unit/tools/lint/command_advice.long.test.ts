import { expect, test } from "vitest";
import { findCommandAdvice, listUnfollowed } from "../../../../tools/lint/command_advice.js";
import { sourcesBelow } from "../../../../tools/lint/sources.js";
import { readCommandTree } from "../../../../tools/reference/cli.js";

const PLANTED = `
const a = (id) => \`run quorate restart \${id} --soon, or quorate \` + "config set a=b";
const b = "run quorate mend; schema quorate is missing, see quorate status";
const c = \`run \${psqlCommand({}, statement)} or systemctl stop postgresql\`;
const EXAMPLES = "quorate pause";
`;

const commands = readCommandTree();
const advice = findCommandAdvice(sourcesBelow("src"), commands);

test("finds planted hints, and a declaration without a hint", () => {
  const planted = findCommandAdvice([{ path: "src/a.ts", text: PLANTED }], commands);
  expect(planted.flatMap(({ unknown }) => unknown)).toEqual(["--soon", "mend"]);
  const known = planted.filter(({ command }) => command !== "");
  const after = (followed: string) => listUnfollowed(known, [{ path: "t", text: `// Follows a.ts: ${followed}` }]);
  expect(after("restart")).toBe("a.ts: config set, psql, systemctl stop\n");
  expect(() => after("restart, restart")).toThrow();
});

test("every command and option that a message names exists", () => {
  expect(advice.filter(({ unknown }) => unknown.length > 0)).toEqual([]);
});

// For a new hint, add a test: design/code-layout.md#where-to-make-a-change
test("no further hint lacks a test that follows it", async () => {
  await expect(listUnfollowed(advice, sourcesBelow("test"))).toMatchFileSnapshot("unfollowed_hints.txt");
});
