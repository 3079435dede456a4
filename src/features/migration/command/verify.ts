/** The progress bar and report of `quorate move verify`. */

import { EXIT } from "../../../admin/errors.js";
import { printResult } from "../../../cli/output/render.js";
import { printable } from "../../../cli/output/terminal.js";
import { formatBytes, formatDuration } from "../../../platform/format.js";
import type { KeyRange, TableDifference, VerifyOptions, VerifyProgress, VerifyResult } from "../schema.js";
import { migration } from "../service.js";
import { progressBar } from "../text.js";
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

function progressLine({ table, bytes, total }: VerifyProgress, read: number, elapsedMs: number): string {
  const left = read === 0 || elapsedMs < 2_000 ? "" : `, ${formatDuration(((total - bytes) / read) * elapsedMs)} left`;
  return `${progressBar(total === 0 ? 1 : bytes / total)}, ${formatBytes(bytes)} of ${formatBytes(total)}${left}, ${table}`;
}

const counts = ({ source_rows, target_rows }: KeyRange | TableDifference) =>
  `rows: ${source_rows} on the source, ${target_rows} on the target`;

function rangeLine(key: readonly string[], range: KeyRange): string {
  const [columns, first, last] = [key, range.first, range.last].map((values) => `(${values.join(", ")})`);
  const keys = first === last ? `${columns} = ${first}` : `${columns} from ${first} to ${last}`;
  return `  ${keys}: ${range.source_rows === range.target_rows ? "different values" : counts(range)}`;
}

function differenceLines(difference: TableDifference): readonly string[] {
  const { database, table, key, ranges, more_ranges: more } = difference;
  return [
    `differs: ${table} in database ${database} (${counts(difference)})`,
    ...(key.length === 0 ? ["  no key ranges: the table has no primary key"] : []),
    ...ranges.map((range) => rangeLine(key, range)),
    ...(more === 0 ? [] : [`  and ${more} more ranges`]),
  ];
}

export function verifiedText({ outcome, publisher, tables, rows, bytes, differences, skipped }: VerifyResult): string {
  const compared = `${tables} compared tables (${rows} rows, ${formatBytes(bytes)})`;
  const repair =
    publisher === "source"
      ? "quorate move start --resync copies everything again"
      : "correct these rows on the source before quorate move back";
  const summaries = {
    equal: `verification passed: no difference in ${compared}`,
    incomplete: `verification incomplete: no difference in ${compared}, but others were not compared`,
    different: `verification failed: differences in ${differences.length} of ${compared}. Hint: ${repair}`,
  };
  return [
    ...differences.flatMap(differenceLines),
    ...skipped.map(
      ({ database, table, reason }) =>
        `not compared: ${table === null ? "" : `${table} in `}database ${database}: ${reason}`,
    ),
    summaries[outcome],
  ].join("\n");
}
