import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "esbuild";
import { editsOf, type Mutant } from "./mutant.js";

export const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** The changed sources by absolute path. @throws Error unless the text of each edit occurs exactly once. */
export function mutatedSources(mutant: Mutant): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  for (const { file, find, replace } of editsOf(mutant)) {
    const path = `${ROOT}${file}`;
    const parts = (sources.get(path) ?? readFileSync(path, "utf8")).split(find);
    if (parts.length !== 2)
      throw new Error(`${mutant.name}: expected one occurrence of its text in ${file}, found ${parts.length - 1}`);
    sources.set(path, parts.join(replace));
  }
  return sources;
}

function substitution(mutant: Mutant): Plugin {
  const sources = mutatedSources(mutant);
  return {
    name: "mutant",
    setup({ onLoad }) {
      // Each matching file costs a round trip to esbuild's process.
      const filter = new RegExp(
        editsOf(mutant)
          .map(({ file }) => `${file}$`)
          .join("|"),
      );
      onLoad({ filter }, ({ path }) => {
        const contents = sources.get(path);
        return contents === undefined ? null : { contents, loader: "ts" };
      });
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
    target: "node26",
    logLevel: "silent",
    plugins: mutant === null ? [] : [substitution(mutant)],
  });
  if (result.errors.length > 0) throw new Error(`could not bundle ${entry}: ${result.errors[0]?.text}`);
}
