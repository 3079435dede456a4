import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { REJECT_ALL } from "../server/doors.js";
import type { Instance } from "../server/instance.js";
import { type HbaRefusedRow, hbaRefused } from "../sql/configuration.js";

export interface AcceptedHbaOptions {
  readonly path: string;
  readonly tell: (troubles: readonly Trouble[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
}

interface Outcome {
  readonly version: string;
  readonly wanted: readonly string[];
  readonly lines: readonly string[];
  readonly refused: readonly RefusedLine[];
}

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
 * at the next start: docs/development/postgres.md#client-access
 */
export class AcceptedHba {
  private known: Outcome | null | undefined;
  private told = "";

  constructor(private readonly options: AcceptedHbaOptions) {}

  /**
   * Returns the lines to use while client access is open. The running server first validates new lines without applying
   * them.
   */
  async settle(instance: Instance, wanted: readonly string[]): Promise<readonly string[]> {
    const { version } = instance.start.binaries;
    this.known ??= await this.read();
    const before = this.known;
    const same = before !== null && before.version === version && sameLines(before.wanted, wanted);
    // Referenced files may have changed.
    const outcome =
      same && !wanted.some(refersToFile)
        ? before
        : { version, wanted, ...(await choose(wanted, before?.lines ?? null, (lines) => tryLines(instance, lines))) };
    // Clients are waiting, so skip the write on a first start without lines.
    if (before === null && wanted.length === 0) this.known = outcome;
    else if (outcome !== before) await this.write(outcome, instance);
    this.tell(outcome);
    return outcome.lines;
  }

  private tell({ wanted, lines, refused }: Outcome): void {
    const troubles = refused.slice(0, 1).map((first) => hbaTrouble(first, wanted, lines));
    const text = JSON.stringify(troubles);
    if (text === this.told) return;
    this.told = text;
    for (const trouble of troubles) this.options.warn(`${trouble.text}. Hint: ${trouble.next}`, trouble.code);
    this.options.tell(troubles);
  }

  private async read(): Promise<Outcome | null> {
    try {
      return JSON.parse(await readFile(this.options.path, "utf8")) as Outcome;
    } catch (error) {
      if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return null;
      throw error;
    }
  }

  private async write(outcome: Outcome, { user }: Instance): Promise<void> {
    const content = `${JSON.stringify(outcome, null, 1)}\n`;
    await writeFileDurably({ path: this.options.path, content, user, sync: "file" });
    this.known = outcome;
  }
}

/**
 * If PostgreSQL rejects a line, the last working lines are kept. If there are none, only the lines above the rejected
 * one are used, since it may have been a `reject` rule.
 */
export async function choose(
  wanted: readonly string[],
  worked: readonly string[] | null,
  attempt: (lines: readonly string[]) => Promise<readonly RefusedLine[]>,
): Promise<Pick<Outcome, "lines" | "refused">> {
  if (wanted.length === 0) return { lines: wanted, refused: [] };
  const refused = await attempt(wanted);
  const [first] = refused;
  if (first === undefined) return { lines: wanted, refused };
  if (worked !== null && (await attempt(worked)).length === 0) return { lines: worked, refused };
  // The comment keeps the list from being empty, which would select the default rules.
  return { lines: [...wanted.slice(0, first.index), `${REFUSED}line ${first.index + 1} of postgres.hba`], refused };
}

/** Appends the lines below rules that reject everyone, has PostgreSQL parse the file, and restores it. */
async function tryLines(instance: Instance, lines: readonly string[]): Promise<readonly RefusedLine[]> {
  const { user, session, start } = instance;
  const path = instance.running.hbaFile;
  const [present = ""] = (await readFile(path, "utf8")).split(TRIED);
  const above = `${present}${TRIED}\n${REJECT_ALL.join("\n")}\n`;
  const write = (content: string) => writeFileDurably({ path, content, user, sync: "none" });
  try {
    await write(`${above}${lines.join("\n")}\n`);
    const rows = await session.query<HbaRefusedRow>(hbaRefused(start.binaries.major));
    const offset = above.split("\n").length;
    return rows.map((row) => ({ index: indexOf(row, path, offset, lines), error: row.error }));
  } finally {
    await write(present);
  }
}

function indexOf({ line, file }: HbaRefusedRow, path: string, offset: number, lines: readonly string[]): number {
  if (file === null || file === path) return Math.max(0, line - offset);
  const by = lines.findIndex((text) => refersToFile(text) && text.includes(basename(file)));
  return Math.max(0, by === -1 ? lines.findIndex(refersToFile) : by);
}

function refersToFile(line: string): boolean {
  return /^\s*include|(^|[\s,"])@/.test(line);
}

function sameLines(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((line, index) => line === b[index]);
}

export function hbaTrouble(
  { index, error }: RefusedLine,
  wanted: readonly string[],
  lines?: readonly string[],
): Trouble {
  const above = lines?.at(-1)?.startsWith(REFUSED) === true;
  const instead =
    lines === undefined
      ? ""
      : above
        ? `; ${index === 0 ? "no client can connect" : "only the preceding lines are in effect"}`
        : "; the last working lines remain in effect";
  return {
    code: "hba_refused",
    text:
      `PostgreSQL rejects line ${index + 1} of postgres.hba, ${JSON.stringify(wanted[index] ?? "")}: ` +
      `${error}${instead}`,
    next: "correct the line in the configuration, and restart the sidecar",
  };
}
