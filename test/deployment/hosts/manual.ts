/** Extracts commands and configuration from the manual, so that the test runs exactly what is documented. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** Returns the fenced blocks in that language between the heading and the next one. @throws if there are none. */
export function blocks(page: string, heading: string, language: string): readonly string[] {
  const text = readFileSync(join(ROOT, page), "utf8");
  // Only `##` and deeper end a section, because a shell comment looks like a top-level heading.
  const [, ...after] = text.split(new RegExp(`^#+ ${heading}$`, "m"));
  const section = (after[0] ?? "").split(/^#{2,} /m)[0] ?? "";
  // A block inside a numbered step is indented.
  const codeBlocks = [...section.matchAll(new RegExp(`^( *)\`\`\`${language}\n([\\s\\S]*?)^\\1\`\`\`$`, "gm"))].map(
    ([, indent = "", inner = ""]) => inner.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
  );
  if (codeBlocks.length === 0)
    throw new Error(`${page} has no ${language} block under "${heading}", which test/deployment/hosts runs`);
  return codeBlocks;
}

export function block(page: string, heading: string, language: string): string {
  return blocks(page, heading, language)[0] ?? "";
}

/** The commands of a block, one per line, without trailing comments. */
export const commandsOf = (text: string): readonly string[] =>
  text
    .split("\n")
    .map((line) => line.replace(/\s+# .*$/, ""))
    .filter(Boolean);

export function commands(page: string, heading: string): readonly string[] {
  return commandsOf(block(page, heading, "sh"));
}
