/** Reports lasting failures of the adapter as problems, with one log event per cause instead of one per retry. */

import { withHint } from "../../../core/failure.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { ProblemCode } from "../../../core/messages/status_codes.js";
import { errorMessage } from "../../../platform/errors.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import { hasStatus } from "../api.js";
import { isOutage } from "./reconciler.js";

/** A failure that has its own problem code and hint. */
export class ProblemError extends Error {
  constructor(
    readonly code: ProblemCode,
    message: string,
    readonly hint: string,
  ) {
    super(message);
  }
}

export interface FailureOptions {
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly report: (problems: readonly Problem[]) => void;
  /** Shorter failures, such as a restart of the API server, are not reported. */
  readonly lastingMs: number;
}

interface Task {
  failingSinceMs: number | null;
  problem: Problem | null;
}

export class Failures {
  private readonly tasks: Task[] = [];
  /** The codes logged since all tasks last succeeded. */
  private readonly logged = new Set<string>();

  constructor(private readonly options: FailureOptions) {}

  /**
   * Returns the function that receives each result of a task. If several tasks fail for the same cause, the one that
   * was registered first is reported.
   * @param consequence what is wrong while the task fails.
   */
  register(consequence: () => string): (error: unknown) => void {
    const task: Task = { failingSinceMs: null, problem: null };
    this.tasks.push(task);
    return (error) => {
      const nowMs = performance.now();
      task.failingSinceMs = error === null ? null : (task.failingSinceMs ?? nowMs);
      const isLasting = task.failingSinceMs !== null && nowMs - task.failingSinceMs >= this.options.lastingMs;
      const problem = isLasting ? problemOf(error, consequence()) : null;
      if (problem?.text === task.problem?.text) return;
      task.problem = problem;
      this.publish();
    };
  }

  private publish(): void {
    const { logger, report } = this.options;
    const all = this.tasks.flatMap(({ problem }) => problem ?? []);
    const problems = all.filter(({ code }, index) => all.findIndex((other) => other.code === code) === index);
    report(problems);
    for (const { code, text, next } of problems) {
      if (!this.logged.has(code)) logger.warn({ mark: "kubernetes_failed", code }, withHint(text, next));
      this.logged.add(code);
    }
    if (problems.length > 0) return;
    this.logged.clear();
    logger.info({ mark: "kubernetes_recovered" }, "the Kubernetes objects of this node are up to date again");
  }
}

export function problemOf(error: unknown, consequence: string): Problem {
  const problem = (code: ProblemCode, next: string) => ({ code, text: `${consequence}: ${errorMessage(error)}`, next });
  if (error instanceof ProblemError) return problem(error.code, error.hint);
  if (isOutage(error))
    return problem(
      "kubernetes_unreachable",
      "check the Kubernetes API server, and any NetworkPolicy that restricts this pod's egress. Failover does not " +
        "depend on the API server, but without it this pod cannot update a Service",
    );
  if (hasStatus(error, 401) || hasStatus(error, 403))
    return problem(
      "kubernetes_forbidden",
      "permit this request in the Role of the pod's service account, for example by running helm upgrade",
    );
  if (hasStatus(error, 404))
    return problem(
      "kubernetes_object_missing",
      "recreate the object, for example by running helm upgrade, or correct its name in the configuration file",
    );
  return problem("kubernetes_rejected", "check the object with kubectl describe, and the cluster's admission policies");
}
