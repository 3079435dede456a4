/** The types of `postgres.socket_dirs` and `postgres.ident`. */
import * as z from "zod";
import { checkIdentLine } from "../postgres/ident_lines.js";
import { isSocketDir, SOCKET_DIR_BYTES_MAX } from "../postgres/managed_settings.js";
import { invalidValue, withForm } from "./value_types.js";

/** Accepts lines pasted from a pg_hba.conf or pg_ident.conf as one string, including comments and blank lines. */
export function pastedLines(value: unknown): unknown {
  if (typeof value !== "string") return value;
  return value.split(/\r?\n/).filter((line) => !/^\s*(#|$)/.test(line));
}

export const identLines = withForm(
  { kind: "hba" },
  z.preprocess(
    pastedLines,
    z.array(
      z.string({ error: invalidValue("a pg_ident.conf line", "use a string") }).superRefine((line, context) => {
        const message = checkIdentLine(line);
        if (message !== undefined) context.addIssue({ code: "custom", message });
      }),
      { error: invalidValue("a list of pg_ident.conf lines", "write each line as `- MAP SYSTEM-USER ROLE`") },
    ),
  ),
);

/** Accepts the value of `unix_socket_directories`. */
function commaSeparated(value: unknown): unknown {
  return typeof value === "string" ? value.split(",").flatMap((dir) => dir.trim() || []) : value;
}

export const socketDirs = withForm(
  { kind: "hba" },
  z.preprocess(
    commaSeparated,
    z.array(
      z.string({ error: invalidValue("a directory", "use a string") }).refine(isSocketDir, {
        error: invalidValue(
          "a valid socket directory",
          `use an absolute path of at most ${SOCKET_DIR_BYTES_MAX} bytes, without commas or quotes`,
        ),
      }),
      { error: invalidValue("a list of directories", "use the form [/var/run/postgresql]") },
    ),
  ),
);
