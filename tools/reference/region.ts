/** Files of which only a part is generated. */
import { readFileSync } from "node:fs";

const REGION = /^( *)(.*BEGIN generate:reference.*\n)[\s\S]*?^(?=.*END generate:reference)/gm;

/** @returns the path, and the file's content with each of `texts` between a pair of marker comments, in order. */
export function withRegion(path: string, ...texts: readonly string[]): readonly [string, string] {
  const before = readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  if (before.match(REGION)?.length !== texts.length)
    throw new Error(`${path} must have ${texts.length} of each of the comments BEGIN and END generate:reference`);
  const remaining = [...texts];
  const indentedNext = (indent: string) => remaining.shift()?.replace(/^(?=.)/gm, indent);
  return [path, before.replace(REGION, (_, indent, marker) => indent + marker + indentedNext(indent))];
}
