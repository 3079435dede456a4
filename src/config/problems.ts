/** A configuration error or warning, with its location. */
export interface Problem {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** Dotted path of the key (`policy.at_least`), or empty if the whole file is affected. */
  readonly path: string;
  /** The error and the hint, separated by "; ". */
  readonly message: string;
}

/** `quorate.yaml:7:3 policy.at_least: 4 of 3 nodes; lower it to at most 3` */
export function formatProblem(problem: Problem): string {
  const { file, line, column, path, message } = problem;
  return `${file}:${line}:${column} ${path === "" ? "" : `${path}: `}${message}`;
}

/**
 * Sorts by position and removes duplicates, which arise when two checks find the same error or two nodes share a line.
 */
export function sortProblems(problems: readonly Problem[]): readonly Problem[] {
  const seen = new Set<string>();
  return [...problems]
    .sort((a, b) => a.line - b.line || a.column - b.column)
    .filter((problem) => {
      const text = formatProblem({ ...problem, path: "" });
      return seen.has(text) ? false : seen.add(text);
    });
}

export const PROBLEMS_MAX = 20;

/** The first errors of a file, sorted. The last one counts those that are omitted. */
export function firstProblems(problems: readonly Problem[]): readonly Problem[] {
  const sorted = sortProblems(problems);
  const omitted = sorted.length - PROBLEMS_MAX;
  if (omitted <= 0) return sorted;
  const more = ` (and ${omitted} more after it; only the first ${PROBLEMS_MAX} are shown)`;
  return sorted
    .slice(0, PROBLEMS_MAX)
    .map((each, i) => (i < PROBLEMS_MAX - 1 ? each : { ...each, message: each.message.replace(/(?=; )|$/, more) }));
}
