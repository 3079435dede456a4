/** Validated JSON files. design/formats.md lists what happens if each of them is damaged. */
import { createHash } from "node:crypto";
import type { ZodType } from "zod";
import { type DurableFile, writeFileDurably } from "./durable_files.js";
import { errorMessage } from "./errors.js";
import { readIfExists } from "./exists.js";

export type JsonFile<T> =
  | { readonly kind: "valid"; readonly value: T }
  | { readonly kind: "missing"; readonly value: null }
  | { readonly kind: "damaged"; readonly value: null; readonly reason: string };

/** The first key, and the text that it covers. */
const CHECKSUM = /^\{"checksum":"([^"]*)",(.*)$/s;

function digest(text: string): string {
  return createHash("sha256").update(text.trimEnd()).digest("hex");
}

/** Makes `readJsonFile` detect a change that leaves the text valid. @param json an object with at least one key. */
export function withChecksum(json: string): string {
  const members = json.slice(1);
  return `{"checksum":"${digest(members)}",${members}`;
}

/**
 * A file is damaged if it is not JSON, or does not match the schema or its checksum, if it has one. `z.object` drops
 * unknown keys, and `z.looseObject` keeps them.
 * @throws the system error if the file is unreadable: its content may be intact, so it is neither missing nor damaged.
 */
export async function readJsonFile<T>(
  path: string,
  schema: ZodType<T>,
  decode: (text: string) => unknown = JSON.parse,
): Promise<JsonFile<T>> {
  const text = await readIfExists(path);
  if (text === null) return { kind: "missing", value: null };
  const [, checksum, members = ""] = CHECKSUM.exec(text) ?? [];
  if (checksum !== undefined && checksum !== digest(members))
    return { kind: "damaged", value: null, reason: "checksum mismatch" };
  let json: unknown;
  try {
    json = decode(text);
  } catch {
    // The parser's message quotes the content, which may be secret.
    return { kind: "damaged", value: null, reason: "invalid JSON" };
  }
  // Compiling a schema costs more than it saves on one small file.
  const parsed = schema.safeParse(json, { jitless: true });
  if (parsed.success) return { kind: "valid", value: parsed.data };
  const issues = parsed.error.issues.map((issue) => `${issue.path.join(".") || "content"}: ${issue.message}`);
  return { kind: "damaged", value: null, reason: `unknown format (${issues.join("; ")})` };
}

/** Returns null only if the file is missing. @throws "could not read PATH: ..." if it is damaged or unreadable. */
export async function readIntactJsonFile<T>(
  path: string,
  schema: ZodType<T>,
  decode?: (text: string) => unknown,
): Promise<T | null> {
  const file = await readJsonFile(path, schema, decode).catch((cause: unknown) => {
    throw new Error(`could not read ${path}: ${errorMessage(cause)}`, { cause });
  });
  if (file.kind === "damaged") throw new Error(`could not read ${path}: ${file.reason}`);
  return file.value;
}

interface JsonFormat {
  readonly indent?: number;
  /** For an object whose damaged value could block a start or an election. Read it with `z.object`. */
  readonly checksum?: true;
}

/** Replaces the file atomically, and by default syncs it and its directory. */
export function writeJsonFile(
  path: string,
  value: unknown,
  { indent, checksum, ...options }: Pick<DurableFile, "user" | "sync"> & JsonFormat,
): Promise<void> {
  const json = JSON.stringify(value, null, indent);
  return writeFileDurably({ path, content: `${checksum ? withChecksum(json) : json}\n`, ...options });
}
