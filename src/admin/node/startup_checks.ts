import { constants, readFileSync } from "node:fs";
import { access, mkdir, readdir } from "node:fs/promises";
import { userInfo } from "node:os";
import { join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { shellWord } from "../../platform/shell_word.js";

/** Other users may enter and not list: Postgres runs as one of them if the sidecar is root. */
const PASSABLE = 0o711;

/**
 * Creates the node's data directory and the state directory in it. Returns null if this user may write there, else the
 * problem and the command that solves it: below /var/lib, the default, only root may create a directory.
 */
export async function dataDirTrouble({ id, data_dir }: NodeConfig, file: string): Promise<string | null> {
  try {
    const state = join(data_dir, "state");
    await mkdir(state, { recursive: true, mode: PASSABLE });
    for (const path of [data_dir, state]) await access(path, constants.W_OK | constants.X_OK);
    return null;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== "EACCES" && code !== "EPERM")
      return `data_dir: ${data_dir} of ${id} cannot be used: ${message}; name another folder as data_dir of ${id} in ${file}`;
    const { name, uid } = whoRuns();
    const what = `data_dir: ${data_dir} of ${id} cannot be made or written by ${name} (user id ${uid}), who runs this command`;
    const another = `name a folder of ${name} as data_dir of ${id} in ${file}`;
    if (await holdsSomething(data_dir))
      return `${what}, and it is not empty or cannot be read; run as its owner, give it to ${name} with \`sudo chown -R ${name} ${shellWord(data_dir)}\`, or ${another}`;
    return `${what}; create it with \`sudo install -d -o ${name} ${shellWord(data_dir)}\`, or ${another}`;
  }
}

function whoRuns(): { readonly name: string; readonly uid: number } {
  const uid = process.geteuid?.() ?? -1;
  try {
    return { name: userInfo().username, uid };
  } catch {
    // A user id without an entry in the passwd database, as in a container: install and chown take the number too.
    return { name: String(uid), uid };
  }
}

/** A directory that cannot be read counts as not empty: the advice must not be to create it anew. */
async function holdsSomething(path: string): Promise<boolean> {
  return readdir(path).then(
    (entries) => entries.length > 0,
    ({ code }: NodeJS.ErrnoException) => code !== "ENOENT" && code !== "ENOTDIR",
  );
}

/** What a container runs only to hand on signals. Each ends when its child does. There may be two: Docker's own, and the image's. */
const INITS: readonly string[] = ["tini", "docker-init", "dumb-init", "catatonit"];

export interface Parent {
  readonly name: string;
  /** 0: its parent is outside of the container, and has no number there. */
  readonly ppid: number;
}

/** Whether this process is the main one of a container, so that every other process there dies with it. */
export function endsItsContainer(ppid = process.ppid, parentWith = readParent): boolean {
  for (let pid = ppid; pid !== 0; ) {
    const parent = parentWith(pid);
    if (parent === null || !INITS.includes(parent.name)) return false;
    pid = parent.ppid;
  }
  return true;
}

function readParent(pid: number): Parent | null {
  try {
    const [, name = "", ppid = ""] = /\((.*)\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8")) ?? [];
    return { name, ppid: Number(ppid) };
  } catch {
    // Only Linux has /proc, and containers.
    return null;
  }
}
