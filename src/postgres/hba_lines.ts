/** The syntax of pg_hba.conf, as far as its lines must change in order to keep their meaning in `postgres.hba`. */
import { dirname, resolve } from "node:path";

/** An empty `postgres.hba` would select Quorate's default, which accepts passwords from every address. */
export const REJECT_ALL = "host all all all reject";

/** Joins continued lines, and removes comments and surplus white space outside of quotes. */
export function splitLines(text: string): readonly string[] {
  return text
    .replace(/\\\r?\n/g, "")
    .split(/\r?\n/)
    .map((line) => line.replace(/("[^"]*"?)|#.*|\s+/g, (_, quoted?: string) => quoted ?? " ").trim())
    .filter((line) => line !== "");
}

/** PostgreSQL resolves `@file` against the directory of pg_hba.conf, and Quorate's is elsewhere. */
export function withAbsoluteFiles(line: string, path: string | null): string {
  if (path === null) return line;
  const absolute = (match: string, file?: string) => (file === undefined ? match : `@${resolve(dirname(path), file)}`);
  return line.replace(/"[^"]*"|(?<=[\s,])@([^\s,"]+)/g, absolute);
}
