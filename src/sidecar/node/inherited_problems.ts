/** Repeats the problems of the previous sidecar until they have been checked again, so that a restart hides none. */

import { lookUp } from "../../core/lookup.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { isOnlyWarning } from "../../core/messages/status_codes.js";
import type { DutyName } from "../../platform/duty_list.js";
import type { NodeContext } from "./service.js";

/**
 * The first report of a source replaces its inherited problems. Some sources report only changes, so the problems also
 * end with the first success of this duty, or after this many milliseconds as leader or follower. A source that waits
 * for a failure to last must not report an empty list meanwhile.
 */
const RECHECKED: Readonly<Record<string, DutyName | number>> = {
  disks: "disks",
  socket: "host",
  settings: "settings",
  ident: "settings",
  maps: "settings",
  commit_guard: "settings",
  slots: "slots_and_archive",
  subscriptions: "slots_and_archive",
  backup_tool: "slots_and_archive",
  wraparound: 60_000,
  capacity: 60_000,
  roles: 60_000,
  fallback_role: 60_000,
  foreign_standby: 60_000,
  kubernetes: 20_000,
  archive: 300_000,
  archive_fork: 300_000,
  reach: 300_000,
  backup: 300_000,
  backup_second: 300_000,
};

type BySource = Record<string, Problem[]>;

export class InheritedProblems {
  private readonly pending = new Map<string, readonly Problem[]>();
  private ageMs = 0;

  constructor(
    private readonly context: Pick<NodeContext, "duties" | "problems">,
    stored: BySource,
  ) {
    for (const [source, problems] of Object.entries(stored)) {
      if (!Object.hasOwn(RECHECKED, source) || context.problems.reportedBy(source) !== undefined) continue;
      context.problems.report(source, problems);
      // The registry keeps a bounded copy, which the source's own report replaces.
      this.pending.set(source, context.problems.reportedBy(source) ?? []);
    }
  }

  advance(ms: number): void {
    const { duties, problems } = this.context;
    this.ageMs += ms;
    for (const [source, inherited] of this.pending) {
      const until = lookUp(RECHECKED, source);
      const isAwaited = duties.all.some(({ name, hasSucceeded }) => name === until && !hasSucceeded);
      if (typeof until === "number" ? this.ageMs < until : isAwaited) continue;
      if (problems.reportedBy(source) === inherited) problems.report(source, []);
      this.pending.delete(source);
    }
  }

  forNextSidecar(): BySource {
    const bySource: BySource = {};
    for (const source of Object.keys(RECHECKED)) {
      const problems = this.context.problems.reportedBy(source)?.filter((problem) => !isOnlyWarning(problem)) ?? [];
      if (problems.length > 0) bySource[source] = problems;
    }
    return bySource;
  }
}
