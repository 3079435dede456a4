import { fileURLToPath } from "node:url";
import ts from "typescript";
import { findDynamicKeyReads } from "./dynamic_keys.js";

/**
 * `npm run check:keys`: lists the reads by dynamic key in src that bypass `lookUp`, and exits with 1 if there are any.
 */
const root = fileURLToPath(new URL("../../", import.meta.url));
const host = { ...ts.sys, onUnRecoverableConfigFileDiagnostic: () => undefined };
const config = ts.getParsedCommandLineOfConfigFile(`${root}tsconfig.json`, {}, host);
if (config === undefined) throw new Error("could not read tsconfig.json");
const files = config.fileNames.filter((name) => name.startsWith(`${root}src/`));
const violations = findDynamicKeyReads(ts.createProgram(files, config.options), root);
if (violations.length === 0) process.stdout.write(`no unchecked dynamic key lookups in ${files.length} files\n`);
else {
  const hint = "An external key may be `constructor`. Use lookUp(record, name) from src/core/lookup.ts.";
  process.stderr.write(`${violations.join("\n")}\n${hint}\n`);
  process.exitCode = 1;
}
