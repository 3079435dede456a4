import { lstat, readdir, readFile, readlink } from "node:fs/promises";
import { join } from "node:path";

/** The mode and content of everything below a directory, by relative path. Symbolic links are not followed. */
export async function snapshot(root: string, below = ""): Promise<Record<string, string>> {
  const entries: Record<string, string> = {};
  for (const name of await readdir(join(root, below))) {
    const path = join(root, below, name);
    const info = await lstat(path);
    const content = info.isFile() ? await readFile(path, "utf8") : info.isSymbolicLink() ? await readlink(path) : "";
    entries[join(below, name)] = `${(info.mode & 0o777).toString(8)} ${content}`;
    if (info.isDirectory()) Object.assign(entries, await snapshot(root, join(below, name)));
  }
  return entries;
}
