import type { Interlocks } from "../../core/messages/interlocks.js";
import type { PostgresReport } from "../../core/messages/postgres.js";
import type { Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import { type ProblemSource, sourcesThatCheck } from "../../core/messages/problem_sources.js";
import { boundedProblem } from "../../core/messages/problem_text.js";
import { SUBJECTS_MAX } from "../../core/messages/takeover.js";

type ProblemsReport = Extract<PostgresReport, { kind: "problems_observed" }>;

/** A fact is true if any source reports so, false once all of these sources have, and otherwise unknown. */
const CHECKED_BY: Readonly<Record<keyof Interlocks, readonly ProblemSource[]>> = {
  keepsPreviousData: sourcesThatCheck("keepsPreviousData"),
  isDataSuspect: sourcesThatCheck("isDataSuspect"),
  isMigrating: sourcesThatCheck("isMigrating"),
};

/** A role may be able to create any number of objects that each have a problem. */
function firstPerCode(problems: readonly Problem[]): Problem[] {
  const counts = new Map<string, number>();
  return problems.filter(({ code }) => {
    const before = counts.get(code) ?? 0;
    counts.set(code, before + 1);
    return before < SUBJECTS_MAX;
  });
}

/**
 * Collects the problems detected by the sidecar's components, and reports the combined list to the core when it
 * changes.
 */
export class ProblemRegistry {
  private readonly bySource = new Map<ProblemSource, readonly Problem[]>();
  private readonly facts = new Map<ProblemSource, Interlocks>();
  private deliver: ((lastDelivered: ProblemsReport) => void) | null = null;
  private lastDelivered = JSON.stringify([[], {}]);

  /** Replaces the problems previously reported by this source. An empty list clears them. */
  readonly report: ReportProblems = (source: ProblemSource, problems: readonly Problem[], facts: Interlocks = {}) => {
    this.facts.set(source, facts);
    this.bySource.set(source, firstPerCode(problems).map(boundedProblem));
    this.deliverIfChanged();
  };

  /** Undefined before the first report of this source. */
  reportedBy(source: ProblemSource): readonly Problem[] | undefined {
    return this.bySource.get(source);
  }

  /** Starts delivering reports to the core, including the problems collected so far. */
  connect(deliver: (lastDelivered: ProblemsReport) => void): void {
    this.deliver = deliver;
    this.deliverIfChanged();
  }

  private deliverIfChanged(): void {
    if (this.deliver === null) return;
    const sources = [...this.bySource].sort(([a], [b]) => (a < b ? -1 : 1));
    const problems = sources.flatMap(([, list]) => list);
    const interlocks = this.interlocks();
    const text = JSON.stringify([problems, interlocks]);
    if (text === this.lastDelivered) return;
    this.lastDelivered = text;
    this.deliver({ kind: "problems_observed", problems, interlocks });
  }

  private interlocks(): Interlocks {
    const known: { -readonly [K in keyof Interlocks]: boolean } = {};
    for (const name of Object.keys(CHECKED_BY) as (keyof Interlocks)[]) {
      if ([...this.facts.values()].some((facts) => facts[name] === true)) known[name] = true;
      else if (CHECKED_BY[name].every((source) => this.facts.get(source)?.[name] === false)) known[name] = false;
    }
    return known;
  }
}
