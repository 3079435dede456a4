/** Findings with what `quorate migrate start` and `quorate migrate switch` need to enforce them. */
import type { Finding } from "../../schema.js";
import { MigrationRefused } from "../error.js";

export interface Problem extends Finding {
  /**
   * When a stop is enforced. `copy`: before the first copy of a database; afterwards it is a note. `cutover`: it may
   * remain until then. `always`, the default: at both.
   */
  readonly blocks?: "copy" | "cutover" | "always";
  /** The operator may know that it is harmless, and override it with `--accept`. */
  readonly acceptable?: true;
}

/** The value of `--accept` for one finding. The code alone accepts all of its kind. */
const keyOf = ({ code, object }: Finding) => (object === undefined ? code : `${code}:${object}`);

const shellWord = (text: string) => (/^[\w:.@-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/**
 * @param accepted the values of `--accept`.
 * @param toCopy the databases that still need their first copy.
 */
export function findingOf(problem: Problem, accepted: readonly string[], toCopy: readonly string[]): Finding {
  const { blocks, acceptable, ...finding } = problem;
  if (finding.kind === "note") return finding;
  const copied = finding.database === null ? toCopy.length === 0 : !toCopy.includes(finding.database);
  if (blocks === "copy" && copied) return { ...finding, kind: "note" };
  if (acceptable !== true) return finding;
  if (accepted.includes(finding.code) || accepted.includes(keyOf(finding))) return { ...finding, kind: "note" };
  return { ...finding, next: `${finding.next}. To proceed regardless, pass --accept ${shellWord(keyOf(finding))}` };
}

/** @throws MigrationRefused that names every stop, with the code of the first. */
export function refuseStops(findings: readonly Finding[]): void {
  const stops = findings.filter(({ kind }) => kind === "stop");
  if (stops[0] === undefined) return;
  const reasons = stops.map(({ database, what }) => (database === null ? what : `${database}: ${what}`));
  throw new MigrationRefused(reasons.join("\n"), [...new Set(stops.map(({ next }) => next))].join("\n"), stops[0].code);
}

/** Returns the findings of a step, or its refusal as a finding. */
export async function rehearse(
  database: string | null,
  step: () => Promise<readonly Problem[]> | Promise<void>,
): Promise<readonly Problem[]> {
  try {
    return (await step()) ?? [];
  } catch (error) {
    if (!(error instanceof MigrationRefused)) throw error;
    return [{ kind: "stop", code: error.code, database, what: error.reason, next: error.next }];
  }
}
