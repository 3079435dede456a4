import { typeCheck } from "../../../tools/lint/type_check.js";
import type { Mutant } from "./mutant.js";
import { mutatedSources, ROOT } from "./substitute.js";

/**
 * Type-checks the mutated files in one program, each as a virtual file next to its original. Returns one line per
 * error.
 */
export function typeErrors(mutants: readonly Mutant[]): string[] {
  const files = mutants.flatMap((mutant, i) =>
    [...mutatedSources(mutant)].map(([path, text]) => ({
      name: mutant.name,
      path: path.replace(/ts$/, `${i}.ts`),
      text,
    })),
  );
  const errors = typeCheck(`${ROOT}tsconfig.json`, new Map(files.map(({ path, text }) => [path, text])));
  return files.flatMap(({ name, path }) => errors.get(path)!.map((message) => `${name}: ${message}`));
}
