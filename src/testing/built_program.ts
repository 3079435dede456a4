import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** Finds the built script of a child process: next to this module in a build, or in dist when running from source. */
export function builtProgram(name: string): string {
  const places = [`./${name}.js`, `../../dist/${name}.js`];
  const paths = places.map((path) => fileURLToPath(new URL(path, import.meta.url)));
  const found = paths.find((path) => existsSync(path));
  if (found === undefined) throw new Error(`${paths.at(-1)} does not exist. Hint: run \`npm run build\`.`);
  return found;
}
