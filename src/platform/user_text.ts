/**
 * Decodes the files that users write. Node.js would replace each invalid byte silently, and so change a password or the
 * rows that a statement matches.
 */

import { isUtf8 } from "node:buffer";
import { readFile } from "node:fs/promises";
import { Failure } from "../core/failure.js";

/** Never quotes the file, which may be a secret. */
export class InvalidEncoding extends Failure {
  constructor(
    readonly line: number,
    path?: string,
  ) {
    const where = path === undefined ? "" : ` of ${path}`;
    super("invalid_encoding", `line ${line}${where} is not valid UTF-8`, { hint: "save the file as UTF-8" });
  }
}

/** Matches the part of a line that has no effect, so that its encoding does not matter. */
const COMMENT_LINE = /^\s*#.*/s;
/** The same for pg_hba.conf and pg_ident.conf, where a comment begins at any `#` outside double quotes. */
export const TRAILING_COMMENT = /#(?<=^(?:[^#"]|"[^"]*")*#).*/s;
/** The same for a file whose content is ASCII among arbitrary text, such as PEM. Its parser rejects any damage. */
export const WHOLE_LINE = /.*/s;

/** Stands for the invalid byte in its low 8 bits. Decoding valid text never yields an unpaired surrogate. */
const ESCAPED_BYTE = /([\uDC80-\uDCFF])/gu;
const MARKED_ENCODINGS = new Map([
  ["fffe", "utf-16le"],
  ["feff", "utf-16be"],
]);

/** Matches a part of a line, or selects whole lines, which it receives in order. */
export type Ignored = RegExp | ((line: string) => boolean);

/** For one read of a file with `[sections]`: selects the comments, and the sections that are not used. */
export function otherSections(isUsed: (name: string) => boolean): Ignored {
  let isInside = false;
  return (line) => {
    const name = /^\s*\[([^\]]*)\]/.exec(line)?.[1];
    if (name !== undefined) isInside = isUsed(name);
    return !isInside || COMMENT_LINE.test(line);
  };
}

interface DecodeOptions {
  readonly ignored?: Ignored | undefined;
  /** For the error, unless the caller names the file. */
  readonly path?: string;
}

/**
 * Accepts UTF-8, and UTF-16 with a byte order mark, which Windows saves as "Unicode". Removes the mark. Other encodings
 * cannot be told apart.
 * @throws InvalidEncoding
 */
export function decodeUserText(bytes: Buffer, { ignored, path }: DecodeOptions = {}): string {
  const encoding = MARKED_ENCODINGS.get(bytes.toString("hex", 0, 2)) ?? "utf-8";
  const text = new TextDecoder(encoding).decode(bytes);
  // UTF-32, and UTF-16 without a mark, show as NUL characters. A valid file may contain the replacement character.
  const damage = isValid(bytes, encoding) ? /\0/ : /[\0\uFFFD]/;
  if (!damage.test(text)) return text;
  const index = text.split("\n").findIndex((line) => damage.test(effectivePart(line, ignored)));
  if (index !== -1) throw new InvalidEncoding(index + 1, path);
  return text;
}

function isValid(bytes: Buffer, encoding: string): boolean {
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

function effectivePart(line: string, ignored: Ignored | undefined): string {
  // A NUL shows that the whole file is misread.
  if (typeof ignored === "function") return ignored(line) && !line.includes("\0") ? "" : line;
  return ignored === undefined ? line : line.replace(ignored, "");
}

/** @throws InvalidEncoding, or the error of the file system. */
export async function readUserText(path: string, ignored?: Ignored): Promise<string> {
  return decodeUserText(await readFile(path), { ignored, path });
}

/**
 * For a file of a program that takes any bytes, such as postgresql.auto.conf after an ALTER SYSTEM in a LATIN1 database.
 * `encodeVerbatim` returns the same bytes, so an edit changes no other line.
 */
export function decodeVerbatim(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString("utf8");
  return bytes.toString("latin1").replace(/[\x80-\xff]+/g, (run) => {
    const part = Buffer.from(run, "latin1");
    return isUtf8(part)
      ? part.toString("utf8")
      : Array.from(part, (byte) => String.fromCharCode(0xdc00 + byte)).join("");
  });
}

export function encodeVerbatim(text: string): Buffer {
  // Latin-1 keeps the low 8 bits.
  return Buffer.concat(text.split(ESCAPED_BYTE).map((part, i) => Buffer.from(part, i % 2 === 0 ? "utf8" : "latin1")));
}

export async function readVerbatim(path: string): Promise<string> {
  return decodeVerbatim(await readFile(path));
}
