import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "esbuild";
import type { Mutant } from "./mutant.js";

export const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** Counts the occurrences of `find` in its file. There must be exactly one. */
export function occurrences(mutant: Mutant): number {
  return readFileSync(`${ROOT}${mutant.file}`, "utf8").split(mutant.find).length - 1;
}

/** The source of the file with the mutant's change. */
export function mutated(mutant: Mutant): string {
  const text = readFileSync(`${ROOT}${mutant.file}`, "utf8");
  if (occurrences(mutant) !== 1)
    throw new Error(
      `${mutant.name}: expected one occurrence of its text in ${mutant.file}, found ${occurrences(mutant)}`,
    );
  // Use a function, because the replacement may contain `$&`.
  return text.replace(mutant.find, () => mutant.replace);
}

function substitution(mutant: Mutant): Plugin {
  const path = `${ROOT}${mutant.file}`;
  return {
    name: "mutant",
    setup({ onLoad }) {
      // Each matching file costs a round trip to esbuild's process.
      const filter = new RegExp(`${mutant.file}$`);
      onLoad({ filter }, (args) => (args.path === path ? { contents: mutated(mutant), loader: "ts" } : null));
    },
  };
}

/**
 * Bundles an entry point and its imports with the mutant's change. A null mutant bundles the unchanged source.
 * @param entry path relative to the repository root.
 */
export async function bundle(entry: string, mutant: Mutant | null, outfile: string): Promise<void> {
  const result = await build({
    entryPoints: [`${ROOT}${entry}`],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node20",
    logLevel: "silent",
    plugins: mutant === null ? [] : [substitution(mutant)],
  });
  if (result.errors.length > 0) throw new Error(`could not bundle ${entry}: ${result.errors[0]?.text}`);
}
