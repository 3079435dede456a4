import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../../platform/errors.js";

/** Returns the parameters on the command line of the last start, by name. Patroni passes many parameters this way. */
export async function readLastCommandLine(dataDir: string): Promise<ReadonlyMap<string, string>> {
  const text = await readFile(join(dataDir, "postmaster.opts"), "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return "";
    throw error;
  });
  const args = [...text.matchAll(/"([^"]*)"/g)].map(([, arg = ""]) => arg);
  const settings = args.flatMap((arg, i) => {
    const setting = /^--([\w-]+)=(.*)$/s.exec(arg) ?? (args[i - 1] === "-c" ? /^([\w.]+)=(.*)$/s.exec(arg) : null);
    return setting === null ? [] : [[(setting[1] ?? "").replaceAll("-", "_").toLowerCase(), setting[2] ?? ""] as const];
  });
  return new Map(settings);
}
