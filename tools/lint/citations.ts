import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { fileURLToPath } from "node:url";
import type { Source } from "./sources.js";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** The directories and files that may refer to a page. */
const CITING = ["src", "test", "tools", "bench", "proto", "deploy", "docs", "design", "spec", ".ci", "README.md"];
const CITING_EXTENSIONS = /\.(ts|md|m|proto|txt|yml|yaml|service|cjs|sh)$|^\.ci\/run$/;

/** This test contains broken references on purpose. */
const OWN_TEST = "test/unit/tools/lint/citations.test.ts";

/** `design/leases.md#leases` in a comment or a text. */
const CITATION = /\b(?:docs|design)\/[\w/-]+\.md(?:#[\w-]+)?/g;
/** `[text](../design/leases.md#leases)` in a page: relative to it. */
const LINK = /\]\((?!\w+:)([^)\s#]*)(#[^)\s]+)?\)/g;
/** Documents that are not in the repository. */
const EXTERNAL_DOCUMENTS =
  /\b(DESIGN(\.md)? ?\d|DESIGN\.md|POSTGRES\.md|TESTING\.md|STYLE\.md|CONTRACT\.md|PAINS\.md|HOUSE\.md|(TESTING|CONTRACT) \d)/g;

/** Returns every file that may refer to a page. */
export function citingTexts(): readonly Source[] {
  return CITING.flatMap((location) => {
    if (location.endsWith(".md")) return [location];
    const names = readdirSync(`${ROOT}${location}`, { recursive: true, encoding: "utf8" });
    return names.map((name) => `${location}/${name.replaceAll("\\", "/")}`);
  })
    .filter((path) => CITING_EXTENSIONS.test(path) && path !== OWN_TEST)
    .map((path) => ({ path, text: readFileSync(`${ROOT}${path}`, "utf8") }));
}

/** Returns one line for each reference to a page, heading or document that is not in the repository. */
export function brokenCitations(sources: readonly Source[]): readonly string[] {
  const anchors = new Map<string, ReadonlySet<string>>();
  const broken: string[] = [];
  for (const { path, text } of sources) {
    const report = (index: number, what: string) =>
      broken.push(`${path}:${text.slice(0, index).split("\n").length}: ${what}`);
    const check = (index: number, page: string, anchor: string | undefined): void => {
      if (!existsSync(join(ROOT, page))) {
        report(index, `${page} does not exist`);
        return;
      }
      if (anchor === undefined || !page.endsWith(".md")) return;
      if (!anchors.has(page)) anchors.set(page, anchorsOf(readFileSync(join(ROOT, page), "utf8")));
      if (anchors.get(page)?.has(anchor) !== true) report(index, `${page} has no heading or anchor #${anchor}`);
    };
    for (const match of text.matchAll(CITATION)) {
      const [page = "", anchor] = match[0].split("#");
      // Markdown links are relative to their page, and are checked below.
      if (path.endsWith(".md") && text[match.index - 1] !== "`") continue;
      check(match.index, page, anchor);
    }
    if (path.endsWith(".md"))
      for (const { index, 1: target = "", 2: anchor } of text.matchAll(LINK))
        check(index, target === "" ? path : normalize(join(dirname(path), target)), anchor?.slice(1));
    for (const { index, 0: name } of text.matchAll(EXTERNAL_DOCUMENTS))
      report(index, `${name}: this document is not in the repository`);
  }
  return broken;
}

/** Returns a page's explicit anchors, and those that GitHub derives from its headings. */
export function anchorsOf(page: string): ReadonlySet<string> {
  const prose = page.replaceAll(/^```[\s\S]*?^```/gm, "");
  const headings = [...prose.matchAll(/^#{1,6} +(.+?) *$/gm)].map(({ 1: heading = "" }) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(/\s/g, "-"),
  );
  return new Set([...headings, ...[...prose.matchAll(/<a id="([^"]+)">/g)].map(({ 1: id = "" }) => id)]);
}
