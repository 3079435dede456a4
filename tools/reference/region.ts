/** Files of which only a part is generated. */
import { readFileSync } from "node:fs";

const REGION = /^( *)(.*BEGIN generate:reference.*\n)[\s\S]*?^(?=.*END generate:reference)/m;

/** @returns the path, and the file's content with `text` between its two marker comments. */
export function withRegion(path: string, text: string): readonly [string, string] {
  const before = readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  if (!REGION.test(before)) throw new Error(`${path} lacks the comments BEGIN and END generate:reference`);
  return [path, before.replace(REGION, (_, indent, marker) => indent + marker + text.replace(/^(?=.)/gm, indent))];
}
