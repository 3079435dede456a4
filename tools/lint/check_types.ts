import { fileURLToPath } from "node:url";
import ts from "typescript";
import { findDynamicKeyReads } from "./dynamic_keys.js";

/**
 * `npm run check:types`: lists the type errors, and the reads by dynamic key in src that bypass `lookUp`, and exits with 1 if
 * there are any. Both need the types of every expression, so they share one program.
 */
const root = fileURLToPath(new URL("../../", import.meta.url));
const configHost = { ...ts.sys, onUnRecoverableConfigFileDiagnostic: () => undefined };
const config = ts.getParsedCommandLineOfConfigFile(`${root}tsconfig.json`, {}, configHost);
if (config === undefined) throw new Error("could not read tsconfig.json");
const host = ts.createCompilerHost(config.options);
// As in tsc.
host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeErrors;
const program = ts.createProgram(config.fileNames, config.options, host, undefined, config.errors);

const errors = ts.getPreEmitDiagnostics(program);
process.stderr.write(ts.formatDiagnostics(errors, host));
const violations = findDynamicKeyReads(program, root);
if (violations.length > 0) {
  const hint = "An external key may be `constructor`. Use lookUp(record, name) from src/core/lookup.ts.";
  process.stderr.write(`${violations.join("\n")}\n${hint}\n`);
}
if (errors.length + violations.length > 0) process.exitCode = 1;
else process.stdout.write(`no type errors or unchecked dynamic key lookups in ${config.fileNames.length} files\n`);
