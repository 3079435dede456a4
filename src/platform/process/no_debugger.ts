/**
 * Prevents SIGUSR1 from opening the Node.js debugger, which lets any local user run code. Log rotation often sends this
 * signal to a whole service. Every Node.js entry point imports this file first; large ones import it separately,
 * because their other modules take a while to load.
 */
import { writeSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

const STDERR = 2;
const MESSAGE = "ignoring SIGUSR1: Quorate does not open a debugger, and has no log file to reopen";
/** Matches the options that enable the debugger. `--inspect-port` only selects its port. */
const INSPECT_OPTION = /--inspect(?!-port)/;
/** Node.js opens the debugger from another thread, so it may open shortly after the signal. */
const RECHECK_MS = 100;

let logSignal = (text: string): void => void writeSync(STDERR, `${text}\n`);

process.on("SIGUSR1", () => {
  try {
    logSignal(MESSAGE);
  } catch {
    // Standard error is closed.
  }
});

/** Reports the signal through the logger of the process. */
export function setSignalLogger(log: (text: string) => void): void {
  logSignal = log;
}

/** Reports the signal as JSON, for a child process that writes to its sidecar's log. */
export function logSignalAsJson(): void {
  logSignal = (msg) => {
    const time = new Date().toISOString();
    writeSync(STDERR, `${JSON.stringify({ level: "info", time, msg })}\n`);
  };
}

/** Closes a debugger opened by a signal that arrived before this file was loaded. */
async function closeDebugger(): Promise<void> {
  const inspector = await import("node:inspector");
  for (const waitMs of [0, RECHECK_MS]) {
    await delay(waitMs, undefined, { ref: false });
    if (inspector.url() !== undefined) inspector.close();
  }
}

const debuggerRequested = [...process.execArgv, process.env.NODE_OPTIONS ?? ""].some((option) =>
  INSPECT_OPTION.test(option),
);
// The module does not exist if Node.js was built without the inspector.
if (!debuggerRequested) void closeDebugger().catch(() => undefined);
