import { existsSync, readFileSync } from "node:fs";
import * as ts from "typescript/ast";
import { describe, expect, it } from "vitest";
import { nodesOf, parse } from "../../../tools/lint/syntax_tree.js";
import { readExpectedKills, withKill } from "./expected_kills.js";
import { MUTANTS } from "./list.js";
import { editsOf, type Mutant } from "./mutant.js";
import { mutatedSources, ROOT } from "./substitute.js";

const namesOf = (isWrong: (mutant: Mutant) => boolean) => MUTANTS.filter(isWrong).map(({ name }) => name);

/** The ranges of a source text that are message prose: two consecutive words, or a word next to a placeholder. */
function proseRanges(text: string): (readonly [number, number])[] {
  return nodesOf(parse({ path: "source.ts", text }))
    .filter((node) => (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) && /[a-z] | [a-z]/.test(node.text))
    .map((node) => [node.getStart() + 1, node.end - 1]);
}

describe("each mutant", () => {
  it("has a unique name and a unique change", () => {
    const change = (m: Mutant) =>
      editsOf(m)
        .flatMap(({ file, find, replace }) => [file, find, replace])
        .join("\n");
    for (const key of [({ name }: Mutant) => name, change]) {
      const keys = MUTANTS.map(key);
      expect(keys.filter((k, i) => keys.indexOf(k) !== i)).toEqual([]);
    }
  });

  it("changes a text that occurs once in its file", () => {
    for (const mutant of MUTANTS) expect.soft(() => mutatedSources(mutant)).not.toThrow();
    expect(namesOf((m) => editsOf(m).some(({ find, replace }) => find === replace))).toEqual([]);
  });

  it("has an expected kill (add it with `npm run -s sim:mutants -- --name NAME --record`)", () => {
    expect(Object.keys(readExpectedKills()).sort()).toEqual(MUTANTS.map(({ name }) => name).sort());
  });

  it("names a script that exists", () => {
    expect(namesOf(({ script }) => !existsSync(`${ROOT}test/traces/scripts/${script}`))).toEqual([]);
  });

  it("matches no message text and no comment, so that rewording does not affect it", () => {
    const edits = MUTANTS.flatMap((m) => editsOf(m).map((edit) => ({ ...edit, name: m.name })));
    const worded = [...new Set(edits.map(({ file }) => file))].flatMap((file) => {
      const text = readFileSync(`${ROOT}${file}`, "utf8");
      const ranges = proseRanges(text);
      return edits.filter(({ file: own, find }) => {
        if (own !== file) return false;
        const at = text.indexOf(find);
        return /\/[/*]/.test(find) || ranges.some(([from, to]) => at < to && from < at + find.length);
      });
    });
    expect(worded.map(({ name }) => name)).toEqual([]);
  });
});

it("recording adds and strengthens a kill, and never weakens one", () => {
  expect(withKill({}, "m", "trace")).toEqual({ m: "trace" });
  expect(withKill({}, "m", "survived")).toEqual({});
  expect(withKill({ m: "assertion" }, "m", "invariant")).toEqual({ m: "invariant" });
  expect(withKill({ m: "invariant" }, "m", "assertion")).toEqual({ m: "invariant" });
});
