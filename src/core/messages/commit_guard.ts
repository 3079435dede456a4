/** The codes with which a node reports that it lacks the commit guard: docs/connecting/connection-strings.md#commit-guard */

/** The takeover finding of a server that runs without the guard. */
export const GUARD_INACTIVE = "commit_guard_inactive";

const MODULE_PROBLEMS: ReadonlySet<unknown> = new Set([
  "commit_guard_missing",
  "commit_guard_failed",
  "commit_guard_skipped",
  "commit_guard_overridden",
]);

/** Whether the problem is a reason why the next start of PostgreSQL would not load the guard. */
export function isGuardProblem({ code }: { readonly code?: unknown }): boolean {
  return MODULE_PROBLEMS.has(code);
}

export function isGuardInactive({ code }: { readonly code?: unknown }): boolean {
  return code === GUARD_INACTIVE;
}
