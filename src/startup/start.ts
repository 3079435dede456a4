/** Starts the command from the compile cache if there is one, and otherwise from its modules. */
import { loadCachedProgram, MAIN_URL } from "./compile_cache.js";

// Until no_debugger.ts has been loaded.
process.on("SIGUSR1", () => undefined);

const runCached = loadCachedProgram();
await (runCached === null ? import(MAIN_URL) : runCached());
