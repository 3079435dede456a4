import ts from "typescript";
import type { Mutant } from "./mutant.js";
import { mutated, ROOT } from "./substitute.js";

/**
 * Type-checks the mutated files in one program, each as a virtual file next to its original. Returns one line per
 * error.
 */
export function typeErrors(mutants: readonly Mutant[]): string[] {
  const { config } = ts.readConfigFile(`${ROOT}tsconfig.json`, ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, ROOT);
  const files = new Map(mutants.map((mutant, i) => [`${ROOT}${mutant.file.replace(/ts$/, `${i}.ts`)}`, mutant]));
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => {
    const mutant = files.get(path);
    return mutant === undefined ? ts.sys.readFile(path) : mutated(mutant);
  };
  const program = ts.createProgram([...files.keys()], options, host);
  return [...files].flatMap(([path, { name }]) => {
    const file = program.getSourceFile(path);
    if (file === undefined) throw new Error(`${name}: ${path} is not in the program`);
    return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)].map(
      ({ messageText }) => `${name}: ${ts.flattenDiagnosticMessageText(messageText, " ")}`,
    );
  });
}
