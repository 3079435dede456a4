import { fileURLToPath } from "node:url";
import ts from "typescript";
import { findDynamicKeyReads } from "./dynamic_keys.js";

/**
 * `npm run check:lookups`: lists the reads by dynamic key in src that bypass `lookUp`, and exits with 1 if there are any. It
 * needs the compiler API of TypeScript 6.
 */
const root = fileURLToPath(new URL("../../", import.meta.url));
const configHost = { ...ts.sys, onUnRecoverableConfigFileDiagnostic: () => undefined };
const config = ts.getParsedCommandLineOfConfigFile(`${root}tsconfig.json`, {}, configHost);
if (config === undefined) throw new Error("could not read tsconfig.json");
const host = ts.createCompilerHost(config.options);
// As in tsc.
host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeErrors;
const sources = config.fileNames.filter((file) => file.startsWith(`${root}src/`));
const program = ts.createProgram(sources, config.options, host);

const violations = findDynamicKeyReads(program, root);
if (violations.length > 0) {
  const hint = "An external key may be `constructor`. Use lookUp(record, name) from src/core/lookup.ts.";
  process.stderr.write(`${violations.join("\n")}\n${hint}\n`);
  process.exitCode = 1;
} else process.stdout.write(`no unchecked dynamic key lookups in ${sources.length} files\n`);
