import { existsSync } from "node:fs";
import { lookUp } from "../core/look_up.js";
import { readAtMost } from "../tls/files.js";

/** A larger file is no configuration: it was named by mistake. */
const BYTES_MAX = 1_000_000;

export type TextRead =
  | { readonly kind: "read"; readonly text: string }
  /** `line`: the first line that is not UTF-8; 1 if the file cannot be read at all. */
  | { readonly kind: "refused"; readonly line: number; readonly message: string };

/** Reads the configuration file as text, or says why it cannot. */
export async function readText(file: string): Promise<TextRead> {
  let bytes: Buffer | null;
  try {
    bytes = await readAtMost(file, BYTES_MAX);
  } catch (error) {
    return { kind: "refused", line: 1, message: unreadable(file, error as NodeJS.ErrnoException) };
  }
  if (bytes === null) {
    const message = "more than 1 MB, which no configuration has; name the right file with --config";
    return { kind: "refused", line: 1, message };
  }
  const text = decoded(bytes);
  // Without any line feed, the lines end as on old Macs.
  if (text !== null) return { kind: "read", text: text.includes("\n") ? text : text.replaceAll("\r", "\n") };
  const message = "the file is not UTF-8 text; save it as UTF-8";
  return { kind: "refused", line: firstForeignLine(bytes), message };
}

function unreadable(file: string, { code, message }: NodeJS.ErrnoException): string {
  if (code === "EISDIR") return "this is a directory, not a file; name the file in it, as in DIRECTORY/quorate.yaml";
  const other = file.endsWith(".yml") ? file.replace(/yml$/, "yaml") : file.replace(/yaml$/, "yml");
  if (code === "ENOENT" && existsSync(other)) return `the file does not exist, but ${other} does; name that one`;
  const cause = code === "ENOENT" ? "does not exist" : `cannot be read: ${message}`;
  return `the file ${cause}; name the right one with --config, or make it readable`;
}

/** What Windows' editors call Unicode is UTF-16, and begins with one of these pairs. */
function encodingOf(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return "utf-16le";
  return bytes[0] === 0xfe && bytes[1] === 0xff ? "utf-16be" : "utf-8";
}

function decoded(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** In UTF-8 the byte of a line feed is part of no other character, so lines can be checked one by one. */
function firstForeignLine(bytes: Buffer): number {
  let line = 1;
  for (let start = 0; start < bytes.length; line += 1) {
    const end = bytes.indexOf(0x0a, start);
    const next = end === -1 ? bytes.length : end + 1;
    if (decoded(bytes.subarray(start, next)) === null) return line;
    start = next;
  }
  return 1;
}

/**
 * `${NAME}` and `${NAME:-DEFAULT}` in values. Inside `{ }` and `[ ]` YAML would take the braces for its own, so the file is
 * parsed with other characters in their place. These are as long, so each place in the file stays the same.
 */
const OPEN = "\uE000";
const CLOSE = "\uE001";
const INNER = /^([A-Za-z_][A-Za-z0-9_]*)(?::-(.*))?$/;

export type Environment = Readonly<Record<string, string | undefined>>;

export function hideVariables(text: string): string {
  return text.replace(/\$\{([^{}\r\n]*)\}/g, `$$${OPEN}$1${CLOSE}`);
}

/** The text as it stands in the file. */
export function showVariables(text: string): string {
  return text.replace(/\$\uE000([^\uE000\uE001]*)\uE001/g, "$${$1}");
}

export type Expanded = { readonly text: string } | { readonly problem: string };

/**
 * Puts the values of variables into a text as the file has it. What a variable holds is never looked at again, and
 * `$${NAME}` stands for the text `${NAME}`.
 */
export function expandVariables(written: string, env: Environment): Expanded {
  let problem: string | undefined;
  const text = written.replace(/(\$?)\$\{([^{}]*)\}/g, (all: string, escaped: string, inner: string) => {
    if (escaped !== "") return all.slice(1);
    const [, name, fallback] = INNER.exec(inner) ?? [];
    if (name === undefined) {
      problem ??= `${all} is no variable; write \${NAME} or \${NAME:-DEFAULT}, or $${all} for this very text`;
      return "";
    }
    const value = lookUp(env, name) ?? "";
    if (value !== "") return value;
    if (fallback !== undefined) return fallback;
    const state = lookUp(env, name) === undefined ? "not set" : "empty";
    problem ??= `the variable ${name} is ${state}; set it where this command runs, or write \${${name}:-DEFAULT}`;
    return "";
  });
  return problem === undefined ? { text } : { problem };
}
