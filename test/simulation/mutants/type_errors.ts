import ts from "typescript";
import type { Mutant } from "./mutant.js";
import { mutatedSources, ROOT } from "./substitute.js";

/**
 * Type-checks the mutated files in one program, each as a virtual file next to its original. Returns one line per
 * error.
 */
export function typeErrors(mutants: readonly Mutant[]): string[] {
  const { config } = ts.readConfigFile(`${ROOT}tsconfig.json`, ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, ROOT);
  const files = new Map(
    mutants.flatMap((mutant, i) =>
      [...mutatedSources(mutant)].map(
        ([path, text]) => [path.replace(/ts$/, `${i}.ts`), { name: mutant.name, text }] as const,
      ),
    ),
  );
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => files.get(path)?.text ?? ts.sys.readFile(path);
  const program = ts.createProgram([...files.keys()], options, host);
  return [...files].flatMap(([path, { name }]) => {
    const file = program.getSourceFile(path);
    if (file === undefined) throw new Error(`${name}: ${path} is not in the program`);
    return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)].map(
      ({ messageText }) => `${name}: ${ts.flattenDiagnosticMessageText(messageText, " ")}`,
    );
  });
}
