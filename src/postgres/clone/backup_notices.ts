import { basename, dirname, normalize } from "node:path";
import { Failure } from "../../core/failure.js";

/** A WARNING from the server during a base backup, as delivered by `pg`. */
export interface BackupNotice {
  readonly message?: string | undefined;
  /** The server function that raised the warning. Unlike the message, it is not localized. */
  readonly routine?: string | undefined;
}

const SKIPPED_LINK_ROUTINE = "sendDir";
const QUOTED_PATH = /["„“”«»‘’]([^"„“”«»‘’]*\/[^"„“”«»‘’]*)["„“”«»‘’]/;
const MAX_FILES_LISTED = 3;

/** Collects the warnings that the server sends during a base backup. */
export class BackupNotices {
  readonly #corrupt = new Set<string>();

  /** @throws Failure `clone_refused` if the server skips required data, which it does not treat as an error. */
  add({ message = "", routine = "" }: BackupNotice): void {
    const path = QUOTED_PATH.exec(message)?.[1];
    if (path === undefined) return;
    // All other warnings that contain a path are checksum failures. Their routine name varies between versions.
    if (routine !== SKIPPED_LINK_ROUTINE) this.#corrupt.add(normalize(path));
    else if (isRequiredPath(path))
      throw new Failure(
        "clone_refused",
        `${normalize(path)} on the source is a symbolic link, which PostgreSQL omits from base backups`,
        { hint: "stop the source node, replace the link with the directory itself, and start the node again" },
      );
  }

  /** Lists the files with corrupt pages, for the error that the server raises at the end of the backup. */
  corruptFiles(): string {
    const files = [...this.#corrupt];
    const more = files.length - MAX_FILES_LISTED;
    return `${files.slice(0, MAX_FILES_LISTED).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
  }
}

/** Whether PostgreSQL requires this path. Sockets, log files and configuration files may be missing. */
export function isRequiredPath(path: string): boolean {
  const top = normalize(path).split("/")[0] ?? "";
  if (top === "base" || top === "global") return true;
  return dirname(normalize(path)) === "." && /^pg_(?!log$|stat_tmp$)\w+$/.test(basename(path));
}
