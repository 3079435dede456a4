#!/usr/bin/env node
/**
 * The load order of the command, however it is started. This is dist/main.js, and the content of the compile cache.
 * The imports are dynamic, so that each module runs before the next one is read.
 */
await import("../platform/process/no_debugger.js");
await import("./prepare_process.js");
await import("../main.js");

export {};
