/** Repeats the problems of the previous sidecar until they have been checked again, so that a restart hides none. */

import { lookUp } from "../../core/lookup.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import {
  PROBLEM_SOURCE_NAMES,
  PROBLEM_SOURCES,
  type ProblemSource,
  type ProblemSourceSpec,
} from "../../core/messages/problem_sources.js";
import { isOnlyWarning } from "../../core/messages/status_codes.js";
import type { DutyName } from "../../platform/duty_list.js";
import type { NodeContext } from "./service.js";

/** The core cannot import the duties, so their names are checked here. */
const SPECS: Readonly<Record<ProblemSource, ProblemSourceSpec<DutyName>>> = PROBLEM_SOURCES;
const INHERITED = PROBLEM_SOURCE_NAMES.filter((source) => SPECS[source].inheritedUntil !== undefined);

/** Another version may have stored other sources, which are ignored. */
type BySource = Record<string, Problem[]>;

export class InheritedProblems {
  private readonly pending = new Map<ProblemSource, readonly Problem[]>();
  private ageMs = 0;

  constructor(
    private readonly context: Pick<NodeContext, "duties" | "problems">,
    stored: BySource,
  ) {
    for (const source of INHERITED) {
      const problems = lookUp(stored, source);
      if (problems === undefined || context.problems.reportedBy(source) !== undefined) continue;
      context.problems.report(source, problems);
      // The registry keeps a bounded copy, which the source's own report replaces.
      this.pending.set(source, context.problems.reportedBy(source) ?? []);
    }
  }

  advance(ms: number): void {
    const { duties, problems } = this.context;
    this.ageMs += ms;
    for (const [source, inherited] of this.pending) {
      const until = SPECS[source].inheritedUntil;
      const isAwaited = duties.all.some(({ name, hasSucceeded }) => name === until && !hasSucceeded);
      if (typeof until === "number" ? this.ageMs < until : isAwaited) continue;
      if (problems.reportedBy(source) === inherited) problems.report(source, []);
      this.pending.delete(source);
    }
  }

  forNextSidecar(): BySource {
    const bySource: BySource = {};
    for (const source of INHERITED) {
      const problems = this.context.problems.reportedBy(source)?.filter((problem) => !isOnlyWarning(problem)) ?? [];
      if (problems.length > 0) bySource[source] = problems;
    }
    return bySource;
  }
}
