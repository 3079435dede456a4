import { createFileSystemLayer } from "typescript/fs";
import { API, flattenDiagnosticMessage } from "typescript/sync";

/**
 * Type-checks texts as if they were files, in one program with the options of `tsconfig`.
 * @param files the text for each absolute path.
 * @returns the error messages for each path.
 */
export function typeCheck(
  tsconfig: string,
  files: ReadonlyMap<string, string>,
): ReadonlyMap<string, readonly string[]> {
  using compiler = new API();
  const { options, errors } = compiler.parseConfigFile(tsconfig);
  if (errors.length > 0) throw new Error(`could not read ${tsconfig}: ${errors.map(({ text }) => text).join(" ")}`);
  const rootFiles = [...files.keys()];
  const [program] = compiler.createSnapshot({
    fileSystem: createFileSystemLayer([...files]),
    createPrograms: [{ rootFiles, compilerOptions: options }],
  }).operation.createdPrograms;
  const loaded = new Set<string>(program.getSourceFileNames());
  return new Map(
    rootFiles.map((path) => {
      if (!loaded.has(path)) throw new Error(`${path} is not in the program`);
      const diagnostics = [...program.getSyntacticDiagnostics(path), ...program.getSemanticDiagnostics(path)];
      return [path, diagnostics.map((diagnostic) => flattenDiagnosticMessage(diagnostic, " "))];
    }),
  );
}
