import { existsSync, readFileSync } from "node:fs";
import ts from "typescript";
import { describe, expect, it } from "vitest";
import { MUTANTS } from "./list.js";
import type { Mutant } from "./mutant.js";
import { occurrences, ROOT } from "./substitute.js";

const namesOf = (isWrong: (mutant: Mutant) => boolean) => MUTANTS.filter(isWrong).map(({ name }) => name);

/** The ranges of a source text that are message prose: two consecutive words, or a word next to a placeholder. */
function proseRanges(text: string): (readonly [number, number])[] {
  const ranges: (readonly [number, number])[] = [];
  const file = ts.createSourceFile("source.ts", text, ts.ScriptTarget.Latest);
  const visit = (node: ts.Node): void => {
    if ((ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) && /[a-z] | [a-z]/.test(node.text))
      ranges.push([node.getStart(file) + 1, node.end - 1]);
    ts.forEachChild(node, visit);
  };
  visit(file);
  return ranges;
}

describe("each mutant", () => {
  it("has a unique name and a unique change", () => {
    const change = ({ file, find, replace }: Mutant) => [file, find, replace].join("\n");
    expect(namesOf((m) => MUTANTS.some((o) => o !== m && (o.name === m.name || change(o) === change(m))))).toEqual([]);
  });

  it("changes a text that occurs once in its file", () => {
    expect(namesOf((m) => occurrences(m) !== 1 || m.replace === m.find)).toEqual([]);
  });

  it("names a script that exists", () => {
    expect(namesOf(({ script }) => !existsSync(`${ROOT}test/datadriven/scripts/${script}`))).toEqual([]);
  });

  it("matches no message text and no comment, so that rewording does not affect it", () => {
    const worded = [...new Set(MUTANTS.map(({ file }) => file))].flatMap((file) => {
      const text = readFileSync(`${ROOT}${file}`, "utf8");
      const ranges = proseRanges(text);
      return namesOf(({ file: own, find }) => {
        if (own !== file) return false;
        const at = text.indexOf(find);
        return /\/[/*]/.test(find) || ranges.some(([from, to]) => at < to && from < at + find.length);
      });
    });
    expect(worded).toEqual([]);
  });
});
