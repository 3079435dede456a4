import { constants } from "node:fs";
import { access, mkdir, readdir } from "node:fs/promises";
import { userInfo } from "node:os";
import { join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { inKubernetes } from "../../platform/deployment.js";
import { shellQuote } from "../../platform/shell_quote.js";

/**
 * Other users may traverse but not list the directory, because PostgreSQL runs as another user if the sidecar is root.
 */
const TRAVERSE_ONLY_MODE = 0o711;

/**
 * Creates the node's `data_dir` and its state directory. Returns null if they are writable, otherwise an error message
 * with the command that fixes it. The default is under /var/lib, where only root can create directories.
 */
export async function prepareDataDir({ id, data_dir }: NodeConfig, file: string): Promise<string | null> {
  try {
    const state = join(data_dir, "state");
    await mkdir(state, { recursive: true, mode: TRAVERSE_ONLY_MODE });
    for (const path of [data_dir, state]) await access(path, constants.W_OK | constants.X_OK);
    return null;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== "EACCES" && code !== "EPERM")
      return (
        `data_dir: could not use ${data_dir} for ${id}: ${message}; set data_dir of ${id} to another directory in ` +
        `${file}`
      );
    const { name, uid } = currentUser();
    const failure = `data_dir: could not create or write to ${data_dir} for ${id} as user ${name} (UID ${uid})`;
    if (inKubernetes())
      return `${failure}; make the volume writable with the pod's securityContext.fsGroup, and check it with kubectl describe pvc data-${id}`;
    const alternative = `set data_dir of ${id} in ${file} to a directory owned by ${name}`;
    if (await isNonEmpty(data_dir))
      return (
        `${failure}, and the directory is not empty or not readable; run as its owner, change the owner to ${name} ` +
        `with \`sudo chown -R ${name} ${shellQuote(data_dir)}\`, or ${alternative}`
      );
    return `${failure}; create it with \`sudo install -d -o ${name} ${shellQuote(data_dir)}\`, or ${alternative}`;
  }
}

function currentUser(): { readonly name: string; readonly uid: number } {
  const uid = process.geteuid?.() ?? -1;
  try {
    return { name: userInfo().username, uid };
  } catch {
    // The UID has no passwd entry, as is common in containers. install and chown also accept a number.
    return { name: String(uid), uid };
  }
}

/** An unreadable directory counts as not empty, so that the hint does not suggest creating it. */
async function isNonEmpty(path: string): Promise<boolean> {
  return readdir(path).then(
    (entries) => entries.length > 0,
    ({ code }: NodeJS.ErrnoException) => code !== "ENOENT" && code !== "ENOTDIR",
  );
}
