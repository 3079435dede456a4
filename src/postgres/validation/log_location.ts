/** Where the logging collector writes. `postgres -C` exits before it starts the collector, so it checks none of this. */
import { resolve } from "node:path";
import { type Part, settingValue } from "./parts.js";

export interface LogLocation {
  /** Absolute. */
  readonly directory: string;
  readonly filename: string;
}

/** @param parts in increasing precedence. */
export function logLocationOf(dataDir: string, parts: readonly Part[]): LogLocation {
  const value = (name: string, fallback: string) => {
    const part = parts.findLast((each) => each.name === name);
    return part === undefined ? fallback : settingValue(part);
  };
  return {
    directory: resolve(dataDir, value("log_directory", "log")),
    filename: value("log_filename", "postgresql-%Y-%m-%d_%H%M%S.log"),
  };
}

/** Prints why the user cannot create files in directory $1. PostgreSQL creates the directory, but not its parent. */
export const CHECK_DIRECTORY = `
  if [ -e "$1" ] || [ -L "$1" ]; then [ -d "$1" ] && [ -w "$1" ] && [ -x "$1" ] && exit; echo "is not a writable directory" >&2
  else [ -d "\${1%/*}/" ] && [ -w "\${1%/*}/" ] && [ -x "\${1%/*}/" ] && exit; echo "does not exist and cannot be created" >&2
  fi; exit 1`;
