import Table from "cli-table3";
import { type Output, writeLines } from "../../admin_client/context.js";

const NO_BORDER = {
  top: "",
  "top-mid": "",
  "top-left": "",
  "top-right": "",
  bottom: "",
  "bottom-mid": "",
  "bottom-left": "",
  "bottom-right": "",
  left: "",
  "left-mid": "",
  mid: "",
  "mid-mid": "",
  right: "",
  "right-mid": "",
  middle: "  ",
};

/** Renders a table without borders, so that it is easy to split by column. */
export function renderTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const table = new Table({
    head: [...head],
    chars: NO_BORDER,
    style: { head: [], border: [], "padding-left": 0, "padding-right": 0 },
  });
  for (const row of rows) table.push([...row]);
  return withoutTrailingSpace(table.toString());
}

/** Renders aligned name and value pairs. */
export function renderFields(fields: readonly (readonly [string, string])[]): string {
  const width = Math.max(0, ...fields.map(([name]) => name.length));
  return withoutTrailingSpace(fields.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join("\n"));
}

/** Prints one JSON document. The caller must convert bigints (LSNs, terms) to strings or numbers. */
export function writeJson(output: Output, value: unknown): void {
  output.write(`${JSON.stringify(value, null, 2)}\n`);
}

/** Prints either the JSON or its text, unless that is empty. */
export function printResult<Json>(
  { stdout }: { readonly stdout: Output },
  { output }: { readonly output: "text" | "json" },
  json: Json,
  render: (json: Json) => string,
): void {
  if (output === "json") return writeJson(stdout, json);
  const text = render(json);
  if (text !== "") writeLines(stdout, text);
}

function withoutTrailingSpace(text: string): string {
  return text
    .split("\n")
    .map((line) => line.trimEnd())
    .join("\n");
}
