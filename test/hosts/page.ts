/** Reads commands and configurations out of the documentation: the test runs what the pages tell people to type. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..", "..");

/** The fenced blocks of that language between the heading and the next one. @throws if the page has none. */
export function blocks(page: string, heading: string, language: string): readonly string[] {
  const text = readFileSync(join(ROOT, page), "utf8");
  // A comment in a block begins as a heading does.
  const [, ...after] = text.split(new RegExp(`^#+ ${heading}$`, "m"));
  const section = (after[0] ?? "").split(/^#{2,} /m)[0] ?? "";
  // A block inside a numbered step is indented.
  const found = [...section.matchAll(new RegExp(`^( *)\`\`\`${language}\n([\\s\\S]*?)^\\1\`\`\`$`, "gm"))].map(
    ([, indent = "", inner = ""]) => inner.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
  );
  if (found.length === 0)
    throw new Error(`${page} has no ${language} block below "${heading}", and test/hosts follows that page`);
  return found;
}

export function block(page: string, heading: string, language: string): string {
  return blocks(page, heading, language)[0] ?? "";
}

/** The commands of a block, one a line, without the comments beside them. */
export const commandsOf = (text: string): readonly string[] =>
  text
    .split("\n")
    .map((line) => line.replace(/\s+# .*$/, ""))
    .filter(Boolean);

export function commands(page: string, heading: string): readonly string[] {
  return commandsOf(block(page, heading, "sh"));
}
