#!/usr/bin/env node
import { fileURLToPath } from "node:url";
import { exitIfUnsupported } from "./node_version.cjs";

exitIfUnsupported();

/** The CLI entry point. Prints a hint instead of a stack trace if the checkout is not built or dependencies are missing. */
try {
  await import("../dist/start.js");
} catch (error) {
  if (error?.code !== "ERR_MODULE_NOT_FOUND") throw error;
  const rootDir = fileURLToPath(new URL("..", import.meta.url));
  process.stderr.write(`quorate is not built: run (cd ${rootDir} && npm ci --include=dev && npm run build)\n`);
  process.exitCode = 1;
}
