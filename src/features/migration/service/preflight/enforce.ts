/** The checks that `quorate migrate check` reports and that `quorate migrate start` and `quorate migrate switch` enforce. */
import type { Endpoint } from "../../schema.js";
import { withSession } from "../session.js";
import { problemsIn } from "./findings.js";
import { loginProblems } from "./logins.js";
import { privilegeProblems } from "./privileges.js";
import { findingOf, type Problem, refuseStops } from "./problem.js";
import { sourceProblems, targetProblems } from "./servers.js";

interface Scope {
  readonly source: Endpoint;
  readonly target: Endpoint | null;
  readonly databases: readonly string[];
  readonly accepted?: readonly string[] | undefined;
}

/** Reads only the catalogs. @param filter skips the queries whose result the caller would not use. */
export async function findProblems(
  { source, target, databases }: Scope,
  filter: (check: Pick<Problem, "kind" | "blocks">) => boolean = () => true,
): Promise<readonly Problem[]> {
  const problems = [...(await sourceProblems(source, databases))];
  if (target !== null) problems.push(...(await targetProblems(target, databases)));
  for (const name of databases)
    problems.push(...(await withSession(source, name, (client) => problemsIn(client, name, filter))));
  return [
    ...problems,
    ...(await loginProblems(source, target, databases)),
    ...(await privilegeProblems(source, target, databases)),
  ].filter(filter);
}

/** @param toCopy the databases that get their first copy. */
export async function requireReadyToStart(scope: Scope, toCopy: readonly string[]): Promise<void> {
  const problems = await findProblems(scope, ({ kind, blocks }) => kind === "stop" && blocks !== "cutover");
  refuseStops(problems.map((problem) => findingOf(problem, scope.accepted ?? [], toCopy)));
}

export async function requireReadyForCutover(scope: Scope): Promise<void> {
  const problems = await findProblems(scope, ({ kind, blocks }) => kind === "stop" && blocks !== "copy");
  refuseStops(problems.map((problem) => findingOf(problem, scope.accepted ?? [], [])));
}
