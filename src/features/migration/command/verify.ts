/** The progress bar and report of `quorate migrate verify`. */

import { EXIT } from "../../../admin_client/errors.js";
import { printResult } from "../../../cli/output/render.js";
import { printable } from "../../../cli/output/terminal.js";
import type { VerifyOptions, VerifyProgress } from "../schema.js";
import { migration } from "../service.js";
import { progressLine, verifiedText } from "../text.js";
import { type Action, endpointsOf, type RawStderr } from "./invocation.js";

const REDRAW_MS = 100;
/** Shorter than the idle time after which a command reports what it is waiting for. */
const LOG_INTERVAL_MS = 1_000;
const CLEAR_LINE = "\r\u001b[K";

export const runVerify: Action = async (invocation) => {
  const { context, options, rawStderr } = invocation;
  const { from, to } = await endpointsOf(invocation);
  const result = await withProgress(rawStderr, (reporting) => migration.verify(from, to, reporting));
  const ok = result.outcome === "equal";
  context.exitWith(ok ? EXIT.done : EXIT.failed);
  printResult(context, options, { schema: "quorate.move_verify/1", ok, ...result }, verifiedText);
};

/** Shows progress by redrawing one line on a terminal, or otherwise by printing a line every second. */
export async function withProgress<T>(
  stderr: RawStderr,
  work: (options: Required<Pick<VerifyOptions, "report" | "progress">>) => Promise<T>,
): Promise<T> {
  const redraws = stderr.isTTY === true;
  const clear = redraws ? CLEAR_LINE : "";
  let first: { readonly bytes: number; readonly atMs: number } | null = null;
  let lastPrintedMs = Number.NEGATIVE_INFINITY;
  const report = (line: string) => void stderr.write(`${clear}${printable(line)}\n`);
  const progress = (now: VerifyProgress) => {
    const nowMs = performance.now();
    first ??= { bytes: now.bytes, atMs: nowMs };
    if (nowMs - lastPrintedMs < (redraws ? REDRAW_MS : LOG_INTERVAL_MS)) return;
    lastPrintedMs = nowMs;
    const line = progressLine(now, now.bytes - first.bytes, nowMs - first.atMs);
    if (!redraws) report(line);
    else stderr.write(clear + printable(line.replaceAll("\n", " ")).slice(0, (stderr.columns || 80) - 1));
  };
  try {
    return await work({ report, progress });
  } finally {
    if (redraws) stderr.write(clear);
  }
}
