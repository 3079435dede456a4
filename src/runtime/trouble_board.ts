import type { PostgresReport } from "../core/messages/postgres.js";
import type { Trouble } from "../core/messages/postgres_facts.js";

type Told = Extract<PostgresReport, { kind: "troubles_seen" }>;

/** Collects the troubles that the parts of a sidecar find, each its own, and tells the core of all whenever they change. */
export class TroubleBoard {
  private readonly bySource = new Map<string, readonly Trouble[]>();
  private deliver: ((told: Told) => void) | null = null;
  private told = "[]";

  /** Replaces what the same source told before; an empty list ends it. */
  readonly tell = (source: string, troubles: readonly Trouble[]): void => {
    this.bySource.set(source, troubles);
    this.pass();
  };

  /** From now on the core hears of them, of earlier ones too. */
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
