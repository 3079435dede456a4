import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import * as z from "zod";
import { withHint } from "../../core/failure.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
import { REJECT_ALL } from "../server/client_access.js";
import type { Instance } from "../server/instance.js";
import { type HbaErrorRow, hbaErrorsQuery } from "../sql/configuration.js";

export interface AcceptedHbaOptions {
  readonly path: string;
  readonly reportProblems: (problems: readonly Problem[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
  /** These two replace the functions for pg_hba.conf, so that pg_ident.conf gets the same fallback. */
  readonly attempt?: typeof validateLines;
  readonly problem?: typeof hbaProblem;
}

const OUTCOME = z.object({
  version: z.string(),
  wanted: z.array(z.string()).readonly(),
  lines: z.array(z.string()).readonly(),
  refused: z.array(z.object({ index: z.number(), error: z.string() })).readonly(),
});
type Outcome = z.infer<typeof OUTCOME>;

export interface RefusedLine {
  /** Zero-based. */
  readonly index: number;
  readonly error: string;
}

/** Prefix of the comment that replaces a rejected line and all following lines. */
const REFUSED = "# refused: ";
/** Separates the effective rules from lines that are only being validated, which no connection can reach. */
const TRIED = "# Quorate tries the lines below; nobody gets as far as that.";

/**
 * Determines which `postgres.hba` lines PostgreSQL accepts. One invalid line makes it ignore a reload and load no rules
 * at the next start: design/sessions.md#client-access
 */
export class AcceptedHba {
  private known: Outcome | null | undefined;
  private lastReported = "";

  constructor(private readonly options: AcceptedHbaOptions) {}

  /**
   * Returns the lines to use while client access is open. The running server first validates new lines without applying
   * them.
   */
  async validate(instance: Instance, desired: readonly string[]): Promise<readonly string[]> {
    const { version } = instance.start.binaries;
    this.known ??= (await readJsonFile(this.options.path, OUTCOME)).value;
    const before = this.known;
    const { attempt = validateLines } = this.options;
    const same = before !== null && before.version === version && sameLines(before.wanted, desired);
    // Referenced files may have changed.
    const outcome =
      same && !desired.some(refersToFile)
        ? before
        : {
            version,
            wanted: desired,
            ...(await chooseHbaLines(desired, before?.lines ?? null, (lines) => attempt(instance, lines))),
          };
    // Clients are waiting, so skip the write on a first start without lines.
    if (before === null && desired.length === 0) this.known = outcome;
    else if (outcome !== before) await this.write(outcome, instance);
    this.reportProblems(outcome);
    return outcome.lines;
  }

  private reportProblems({ wanted: desired, lines, refused }: Outcome): void {
    const problems = refused.slice(0, 1).map((first) => (this.options.problem ?? hbaProblem)(first, desired, lines));
    const text = JSON.stringify(problems);
    if (text === this.lastReported) return;
    this.lastReported = text;
    for (const problem of problems) this.options.warn(withHint(problem.text, problem.next, "open"), problem.code);
    this.options.reportProblems(problems);
  }

  private async write(outcome: Outcome, { user }: Instance): Promise<void> {
    await writeJsonFile(this.options.path, outcome, { user, sync: "file", indent: 1, checksum: true });
    this.known = outcome;
  }
}

/**
 * If PostgreSQL rejects a line, the last working lines are kept. If there are none, only the lines above the rejected
 * one are used, since it may have been a `reject` rule.
 */
export async function chooseHbaLines(
  desired: readonly string[],
  worked: readonly string[] | null,
  attempt: (lines: readonly string[]) => Promise<readonly RefusedLine[]>,
): Promise<Pick<Outcome, "lines" | "refused">> {
  if (desired.length === 0) return { lines: desired, refused: [] };
  const refused = await attempt(desired);
  const [first] = refused;
  if (first === undefined) return { lines: desired, refused };
  if (worked !== null && (await attempt(worked)).length === 0) return { lines: worked, refused };
  // The comment keeps the list from being empty, which would select the default rules.
  return { lines: [...desired.slice(0, first.index), `${REFUSED}line ${first.index + 1} of postgres.hba`], refused };
}

export async function validateLines(instance: Instance, lines: readonly string[]): Promise<readonly RefusedLine[]> {
  const query = hbaErrorsQuery(instance.start.binaries.major);
  const { rows, offset } = await queryWithTrialLines<HbaErrorRow>(instance, lines, query);
  return rows.map((row) => ({ index: indexOf(row, instance.running.hbaFile, offset, lines), error: row.error }));
}

/**
 * Appends the lines below rules that reject everyone, has PostgreSQL parse the file, and restores it. Also returns the
 * `present` content, and the line number of the first appended line.
 */
export async function queryWithTrialLines<Row extends Record<string, unknown>>(
  { user, session, running }: Instance,
  lines: readonly string[],
  query: string,
): Promise<{ readonly rows: readonly Row[]; readonly present: string; readonly offset: number }> {
  const path = running.hbaFile;
  const [present = ""] = (await readFile(path, "utf8")).split(TRIED);
  const above = `${present}${TRIED}\n${REJECT_ALL.join("\n")}\n`;
  const write = (content: string) => writeFileDurably({ path, content, user, sync: "none" });
  try {
    await write(`${above}${lines.join("\n")}\n`);
    return { rows: await session.query<Row>(query), present, offset: above.split("\n").length };
  } finally {
    await write(present);
  }
}

function indexOf({ line, file }: HbaErrorRow, path: string, offset: number, lines: readonly string[]): number {
  if (file === null || file === path) return Math.max(0, line - offset);
  const includingIndex = lines.findIndex((text) => refersToFile(text) && text.includes(basename(file)));
  return Math.max(0, includingIndex === -1 ? lines.findIndex(refersToFile) : includingIndex);
}

function refersToFile(line: string): boolean {
  return /^\s*include|(^|[\s,"])@/.test(line);
}

function sameLines(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((line, index) => line === b[index]);
}

/** @param lines those in effect. @param none the consequence if no line is. */
export function describeFallback(index: number, lines: readonly string[] | undefined, none: string): string {
  if (lines === undefined) return "";
  if (lines.at(-1)?.startsWith(REFUSED) !== true) return "; the last working lines remain in effect";
  return `; ${index === 0 ? none : "only the preceding lines are in effect"}`;
}

export function hbaProblem(
  { index, error }: RefusedLine,
  desired: readonly string[],
  lines?: readonly string[],
): Problem {
  const fallback = describeFallback(index, lines, "no client can connect");
  return {
    code: "hba_refused",
    text:
      `PostgreSQL rejects line ${index + 1} of postgres.hba, ${JSON.stringify(desired[index] ?? "")}: ` +
      `${error}${fallback}`,
    next: "correct the line in the configuration, and restart the sidecar",
  };
}
