/**
 * Reports what would stop a migration or its cutover, and what would not be migrated. It changes nothing on the source.
 */
import type { CheckRequest, CheckResult, Endpoint, Finding } from "../../schema.js";
import { databasesToMigrate } from "../replication/publication.js";
import { objectsNotCopied, settingsNotCopied } from "../schema/postgres_database.js";
import { type MigratedDatabase, readState } from "../state.js";
import { connectivityProblems } from "./connectivity.js";
import { diskSpaceFindings, sizeOf } from "./disk_space.js";
import { findProblems } from "./enforce.js";
import { findingOf, type Problem, rehearse } from "./problem.js";
import { rehearseCutover, rehearseStart } from "./rehearsal.js";
import { trialRestore } from "./trial.js";

export async function check(request: CheckRequest): Promise<CheckResult> {
  const { source, target, accepted = [], report } = request;
  const migrated = await databasesToMigrate(source);
  const databases = migrated.map(({ name }) => name);
  const bytes = await sizeOf(source, databases);
  report("checking settings, roles and catalogs");
  const problems = [...(await findProblems({ source, target, databases }))];
  const onTarget = target === null ? null : await checkTarget({ ...request, target }, migrated);
  // The rehearsal repeats a few of the catalog checks.
  const isNew = ({ code, database }: Finding) =>
    !problems.some((each) => each.code === code && each.database === database);
  problems.push(
    ...(onTarget?.problems.filter(isNew) ?? []),
    ...(await settingsNotCopied(source, target, databases.includes("postgres"))),
    ...(databases.includes("postgres") ? [] : await objectsNotCopied(source)),
    ...(await diskSpaceFindings(request, databases, bytes)),
  );
  const toCopy = databases.filter((name) => onTarget?.copied.includes(name) !== true);
  const findings = problems.map((problem) => findingOf(problem, accepted, toCopy));
  const ofKind = (wanted: Finding["kind"]) => findings.filter(({ kind }) => kind === wanted);
  return { databases, bytes, findings: [...ofKind("stop"), ...ofKind("note")] };
}

async function checkTarget(
  request: CheckRequest & { readonly target: Endpoint },
  migrated: readonly MigratedDatabase[],
): Promise<{ readonly problems: readonly Problem[]; readonly copied: readonly string[] }> {
  const { source, target } = request;
  const problems = [...(await rehearseStart(request))];
  // After a refusal the target's state may belong to another migration.
  const state = problems.length === 0 ? await readState(target) : null;
  problems.push(...(await connectivityProblems(source, target, migrated[0]?.name ?? "postgres")));
  problems.push(...(await rehearse(null, () => trialRestore(source, target, migrated, request))));
  if (state !== null) problems.push(...(await rehearseCutover(request, state)));
  return { problems, copied: state?.databases.map(({ name }) => name) ?? [] };
}
