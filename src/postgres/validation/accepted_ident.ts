/** Applies the user name maps that PostgreSQL accepts: design/sessions.md#public-sockets */
import { join, resolve } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { errorMessage } from "../../platform/errors.js";
import { readIfExists } from "../../platform/exists.js";
import { Mutex } from "../../platform/mutex.js";
import { checkIdentLine, isComment, linesOfIdentFile } from "../ident_lines.js";
import type { IdentFile } from "../server/ident_file.js";
import type { Instance } from "../server/instance.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { IDENT_ERRORS, type IdentErrorRow } from "../sql/configuration.js";
import { AcceptedHba, type AcceptedHbaOptions, describeFallback, type RefusedLine } from "./accepted_hba.js";
import { readConfigParts, settingValue } from "./parts.js";

export const IDENT_KEY = "postgres.ident";

export interface UserMaps {
  /** `postgres.ident`, or the path of a file. */
  readonly source: string;
  readonly lines: readonly string[];
}

/** Returns `postgres.ident`, or else the lines of the file that PostgreSQL would read without Quorate's own. */
export async function readUserMaps({ ident = [], dataDir, userSettings }: SafeStartOptions): Promise<UserMaps> {
  if (ident.length > 0) return { source: IDENT_KEY, lines: ident };
  const part = (await readConfigParts(dataDir, userSettings)).findLast(({ name }) => name === "ident_file");
  // PostgreSQL resolves a relative path from its initial working directory.
  const source = part === undefined ? join(dataDir, "pg_ident.conf") : resolve("/", settingValue(part));
  return { source, lines: linesOfIdentFile((await readIfExists(source)) ?? "") };
}

export class AcceptedIdent {
  private readonly accepted: AcceptedHba;
  private readonly warn: AcceptedHbaOptions["warn"];
  private source = IDENT_KEY;
  private readonly mutex = new Mutex();

  constructor(stateDir: string, { reportProblems, warn }: Pick<AcceptedHbaOptions, "reportProblems" | "warn">) {
    this.warn = warn;
    this.accepted = new AcceptedHba({
      path: join(resolve(stateDir), "postgres", "accepted_ident.json"),
      reportProblems,
      warn,
      attempt: validateMaps,
      problem: (refused, desired, lines) => identLineProblem(refused, { source: this.source, lines: desired }, lines),
    });
  }

  /**
   * Does nothing if the server was started without the generated file, which is then pending a restart. Never rejects,
   * since user name maps must not keep a node from accepting other clients.
   */
  apply(instance: Instance, start: SafeStartOptions): Promise<void> {
    const { identFile } = instance.running;
    if (identFile === null) return Promise.resolve();
    return this.mutex.run(() =>
      this.applyTo(instance, identFile, start).catch((error: unknown) =>
        this.warn(`could not apply the user name maps: ${errorMessage(error)}`, error),
      ),
    );
  }

  private async applyTo(instance: Instance, file: IdentFile, start: SafeStartOptions): Promise<void> {
    const { source, lines } = await readUserMaps(start);
    this.source = source;
    if (await file.setUserLines(await this.accepted.validate(instance, lines)))
      await instance.session.query("SELECT pg_reload_conf()");
  }
}

/** @param parse has PostgreSQL parse lines, none of which can affect another map. */
export async function findRefusedMaps(
  lines: readonly string[],
  parse: (lines: readonly string[]) => Promise<readonly RefusedLine[]>,
): Promise<readonly RefusedLine[]> {
  const errors = lines.map((line) => (isComment(line) ? undefined : checkIdentLine(line)));
  const index = errors.findIndex((error) => error !== undefined);
  const above = index === -1 ? lines : lines.slice(0, index);
  const refused = above.length === 0 ? [] : await parse(above);
  return index === -1 ? refused : [...refused, { index, error: errors[index] ?? "" }];
}

/** Has the running server parse the lines without applying them. */
export async function validateMaps({ running, session }: Instance, lines: readonly string[]) {
  const { identFile } = running;
  if (identFile === null) throw new Error("PostgreSQL was started without the generated pg_ident.conf");
  const parse = async (firstLine: number) =>
    (await session.query<IdentErrorRow>(IDENT_ERRORS))
      .filter(({ line }) => line >= firstLine)
      .map(({ line, error }) => ({ index: line - firstLine, error }));
  return findRefusedMaps(lines, (checked) => identFile.withTrial(checked, parse));
}

/** @param inEffect omitted if nothing has been applied yet. */
export function identLineProblem(
  { index, error }: RefusedLine,
  { source, lines }: UserMaps,
  inEffect?: readonly string[],
): Problem {
  return {
    code: "ident_refused",
    text:
      `could not use line ${JSON.stringify(lines[index] ?? "")} of ${source}: ${error}` +
      describeFallback(index, inEffect, "no user name map is in effect"),
    next:
      source === IDENT_KEY
        ? "correct the line in the configuration, then run quorate reload"
        : "correct the line, then reload PostgreSQL",
  };
}
