/**
 * TLS files that Postgres' user may not read. A small process goes on to read them as root, and would print any file of root's if
 * somebody else could bend their paths.
 */
import { constants, existsSync } from "node:fs";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { shellWord } from "../../core/shell_word.js";
import { closedDirectory, type OsUser } from "../../platform/os_user.js";
import type { TlsPaths } from "../../tls/material.js";
import { mayOpen } from "./node_user.js";
import { bentAt } from "./out_of_reach.js";

export interface ClosedFile {
  readonly name: keyof TlsPaths;
  /** Why no process of root may read it for the sidecar; null: it may. */
  readonly trouble: Trouble | null;
}

/** The files that this user may not read. A missing one is for whoever reads it. */
export async function closedFiles(paths: TlsPaths, user: OsUser): Promise<readonly ClosedFile[]> {
  const closed: ClosedFile[] = [];
  for (const name of ["ca", "cert", "key"] as const) {
    const path = paths[name];
    if (!existsSync(path) || mayOpen(path, constants.O_RDONLY, user)) continue;
    const place = bentAt(path);
    closed.push({ name, trouble: place === null ? null : await troubleOf(path, place, user) });
  }
  return closed;
}

async function troubleOf(path: string, place: string, user: OsUser): Promise<Trouble> {
  const file = shellWord(path);
  const isReachable = (await closedDirectory(user, path)) === null;
  return {
    code: "tls_file_of_root",
    text: `${user.name}, as whom the sidecar runs, may not read ${path}, and others than root can change ${place} on the way to it`,
    next: isReachable
      ? `let that user have it: chown ${user.name} ${file} && chmod 600 ${file}`
      : `copy it to a folder of root's, and name it there: install -D -m 600 ${file} /etc/quorate/tls/${shellWord(path.split("/").at(-1) ?? "")}`,
  };
}
