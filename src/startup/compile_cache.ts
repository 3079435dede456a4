/**
 * Runs the command from V8's bytecode instead of parsing its modules: design/releasing.md#compile-cache. The
 * cache is part of the installation, so only a user who may change the code can change it.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { Script } from "node:vm";

/** Set by build.js. V8 itself compares only the length of the source. */
declare const PROGRAM_HASH: string;

/** What build.js wraps the modules in. */
type Program = (require: NodeJS.Require, moduleUrl: string, isWarmUp: boolean) => Promise<void>;

export const MAIN_URL = new URL("main.js", import.meta.url).href;
const PROGRAM = fileURLToPath(new URL("program.js", import.meta.url));
const CACHE = fileURLToPath(
  new URL(`compile_cache/${PROGRAM_HASH}-${process.version}-${process.arch}`, import.meta.url),
);

/** @returns null if there is no readable cache for this build and this version of Node.js. */
export function loadCachedProgram(): (() => Promise<void>) | null {
  let cachedData: Buffer;
  try {
    cachedData = readFileSync(CACHE);
  } catch {
    return null;
  }
  // V8 compiles the source instead if the cache is truncated, or was made with other options.
  const script = new Script(readFileSync(PROGRAM, "utf8"), { filename: PROGRAM, cachedData });
  return () => run(script, false);
}

export async function fillCompileCache(): Promise<void> {
  const script = new Script(readFileSync(PROGRAM, "utf8"), { filename: PROGRAM });
  await run(script, true);
  process.umask(0o022);
  mkdirSync(dirname(CACHE), { recursive: true });
  const draft = `${CACHE}.${process.pid}`;
  writeFileSync(draft, script.createCachedData(), { flush: true });
  renameSync(draft, CACHE);
}

function run(script: Script, isWarmUp: boolean): Promise<void> {
  return (script.runInThisContext() as Program)(createRequire(MAIN_URL), MAIN_URL, isWarmUp);
}
