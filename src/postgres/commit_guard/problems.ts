/** The reasons why the next start of PostgreSQL would not load an enabled commit guard. */
import type { Problem } from "../../core/messages/postgres_facts.js";
import { inKubernetes } from "../../platform/deployment.js";
import { errorMessage } from "../../platform/errors.js";
import { shellQuote } from "../../platform/shell_quote.js";
import type { Binaries } from "../binaries/binaries.js";

function installHint({ binDir, source }: Binaries): string {
  if (inKubernetes()) return "use an image that is built from Quorate's Dockerfile";
  return source === "npm"
    ? "install PostgreSQL with its server headers, then run sudo quorate commit-guard install on this node"
    : `run sudo quorate commit-guard install --bin-dir ${shellQuote(binDir)} on this node`;
}

export function missingProblem(binaries: Binaries, error: unknown): Problem {
  return {
    code: "commit_guard_missing",
    text: `could not read the commit guard for PostgreSQL ${binaries.major}: ${errorMessage(error)}`,
    next: installHint(binaries),
  };
}

export function failedProblem(binaries: Binaries, error: unknown): Problem {
  return {
    code: "commit_guard_failed",
    text: `the commit guard failed its test with PostgreSQL ${binaries.version}: ${errorMessage(error)}`,
    next: installHint(binaries),
  };
}

export function untestedProblem(waitedMs: number): Problem {
  return {
    code: "commit_guard_failed",
    text: `the test of the commit guard had no result within ${waitedMs / 1000} s`,
    next: "check the load of this host. The test continues, and a restart becomes pending once it has passed",
  };
}

export function startFailedProblem(error: unknown): Problem {
  return {
    code: "commit_guard_skipped",
    text: `PostgreSQL started only without the commit guard: ${errorMessage(error)}`,
    next: "check the PostgreSQL log for a conflict with another library, then run quorate restart for this node",
  };
}

export const OVERRIDDEN: Problem = {
  code: "commit_guard_overridden",
  text: "could not add the commit guard to shared_preload_libraries, which is set in postgresql.auto.conf",
  next: "copy that value to postgres.settings, then run quorate reload",
};
