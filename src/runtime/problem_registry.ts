import type { PostgresReport } from "../core/messages/postgres.js";
import type { Problem } from "../core/messages/postgres_facts.js";

type ProblemsReport = Extract<PostgresReport, { kind: "problems_observed" }>;

/**
 * Collects the problems detected by the sidecar's components, and reports the combined list to the core when it
 * changes.
 */
export class ProblemRegistry {
  private readonly bySource = new Map<string, readonly Problem[]>();
  private deliver: ((lastDelivered: ProblemsReport) => void) | null = null;
  private lastDelivered = "[]";

  /** Replaces the problems previously reported by this source. An empty list clears them. */
  readonly report = (source: string, problems: readonly Problem[]): void => {
    this.bySource.set(source, problems);
    this.deliverIfChanged();
  };

  /** Starts delivering reports to the core, including the problems collected so far. */
  connect(deliver: (lastDelivered: ProblemsReport) => void): void {
    this.deliver = deliver;
    this.deliverIfChanged();
  }

  private deliverIfChanged(): void {
    if (this.deliver === null) return;
    const sources = [...this.bySource].sort(([a], [b]) => (a < b ? -1 : 1));
    const problems = sources.flatMap(([, list]) => list);
    const text = JSON.stringify(problems);
    if (text === this.lastDelivered) return;
    this.lastDelivered = text;
    this.deliver({ kind: "problems_observed", problems });
  }
}
