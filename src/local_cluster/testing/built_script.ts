import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Failure } from "../../core/failure.js";

/** Finds the built script of a child process: next to this module in a build, or in dist when running from source. */
export function builtScriptPath(name: string): string {
  const candidates = [`./${name}.js`, `../../../dist/${name}.js`];
  const paths = candidates.map((path) => fileURLToPath(new URL(path, import.meta.url)));
  const existing = paths.find((path) => existsSync(path));
  if (existing === undefined)
    throw new Failure("NOT_BUILT", `${paths.at(-1)} does not exist`, { hint: "run `npm run build`" });
  return existing;
}
