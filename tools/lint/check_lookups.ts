import { API } from "typescript/sync";
import { findDynamicKeyReads } from "./dynamic_keys.js";
import { ROOT } from "./sources.js";

/** `npm run check:lookups`: lists the reads by dynamic key in src that bypass `lookUp`, and exits with 1 if there are any. */
using compiler = new API({ cwd: ROOT });
const { fileNames, options, errors } = compiler.parseConfigFile(`${ROOT}tsconfig.json`);
if (errors.length > 0) throw new Error(`could not read tsconfig.json: ${errors.map(({ text }) => text).join(" ")}`);
const sources = fileNames.filter((file) => file.startsWith(`${ROOT}src/`));

const violations = findDynamicKeyReads(compiler.createProgram(sources, options), ROOT);
if (violations.length > 0) {
  const hint = "An external key may be `constructor`. Use lookUp(record, name) from src/core/lookup.ts.";
  process.stderr.write(`${violations.join("\n")}\n${hint}\n`);
  process.exitCode = 1;
} else process.stdout.write(`no unchecked dynamic key lookups in ${sources.length} files\n`);
