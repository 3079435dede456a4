import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const read = (name: string) => readFileSync(`${ROOT}design/${name}.md`, "utf8");
/** The text from a heading to the end of its page. */
function from(heading: string, page: string): string {
  if (!page.includes(heading)) throw new Error(`missing heading: ${heading}`);
  return page.slice(page.indexOf(heading));
}
const PAGES = [
  read("code-layout"),
  read("formats"),
  from("### Changing cluster-wide settings", read("requests")),
  from("### Kubernetes Secrets", read("deployment")),
].join("\n");

/** Names that follow a path, separated only by a comma or "and", must be defined in that file. */
const SEPARATOR = /^(,? |, and | and )$/;
const FILE = /^[\w./-]+\.(ts|cjs|proto|txt)$/;
const NAME = /^[A-Za-z_]\w*$/;

interface Reference {
  readonly file: string;
  /** Null for the file itself. */
  readonly name: string | null;
}

/** Returns the files that a page mentions in code spans, and the definitions that follow each. */
function referencesIn(page: string): readonly Reference[] {
  const references: Reference[] = [];
  for (const line of page.replaceAll(/^```[\s\S]*?^```/gm, "").split("\n")) {
    let file: string | null = null;
    let end = 0;
    for (const { index, 0: span, 1: code = "" } of line.matchAll(/`([^`]+)`/g)) {
      const adjacent = SEPARATOR.test(line.slice(end, index));
      end = index + span.length;
      if (FILE.test(code)) {
        file = existsSync(`${ROOT}${code}`) ? code : `src/${code}`;
        references.push({ file, name: null });
      } else if (file !== null && adjacent && NAME.test(code)) references.push({ file, name: code });
      else file = null;
    }
  }
  return references;
}

/** Whether the file defines a function, type, constant or method of this name. An import does not count. */
function defines({ file, name }: Reference): boolean {
  if (!existsSync(`${ROOT}${file}`)) return false;
  if (name === null) return true;
  const declared = `\\b(function|const|class|interface|type) ${name}\\b`;
  const method = `^ +((private|protected|async|override) )*${name}(<\\w+>)?\\((.*[{,])?$`;
  return new RegExp(`${declared}|${method}`, "m").test(readFileSync(`${ROOT}${file}`, "utf8"));
}

test("every file and definition mentioned in the guides to the code exists", () => {
  expect(referencesIn(PAGES).filter((reference) => !defines(reference))).toEqual([]);
});

test("reports missing files and definitions", () => {
  const planted = "`core/step.ts` `step`, `nowhere` and `step`; `core/gone.ts` | `core/step.ts` `keep`";
  expect(referencesIn(planted).filter((reference) => !defines(reference))).toEqual([
    { file: "src/core/step.ts", name: "nowhere" },
    { file: "src/core/gone.ts", name: null },
    { file: "src/core/step.ts", name: "keep" },
  ]);
});
