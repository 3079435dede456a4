import type { PostgresReport } from "../core/messages/postgres.js";
import type { Trouble } from "../core/messages/postgres_facts.js";

type Told = Extract<PostgresReport, { kind: "troubles_seen" }>;

/**
 * Collects the problems detected by the sidecar's components, and reports the combined list to the core when it
 * changes.
 */
export class TroubleBoard {
  private readonly bySource = new Map<string, readonly Trouble[]>();
  private deliver: ((told: Told) => void) | null = null;
  private told = "[]";

  /** Replaces the problems previously reported by this source. An empty list clears them. */
  readonly tell = (source: string, troubles: readonly Trouble[]): void => {
    this.bySource.set(source, troubles);
    this.pass();
  };

  /** Starts delivering reports to the core, including the problems collected so far. */
  connect(deliver: (told: Told) => void): void {
    this.deliver = deliver;
    this.pass();
  }

  private pass(): void {
    if (this.deliver === null) return;
    const sources = [...this.bySource].sort(([a], [b]) => (a < b ? -1 : 1));
    const troubles = sources.flatMap(([, list]) => list);
    const text = JSON.stringify(troubles);
    if (text === this.told) return;
    this.told = text;
    this.deliver({ kind: "troubles_seen", troubles });
  }
}
