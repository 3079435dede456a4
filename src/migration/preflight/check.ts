/** Reports what would stop a migration, and what would not be migrated. The source is only read. */
import type { CheckRequest, CheckResult } from "../api.js";
import { databasesToMigrate } from "../replication/publication.js";
import { settingsNotCopied } from "../schema/postgres_database.js";
import { readState } from "../state.js";
import { diskSpaceFindings, sizeOf } from "./disk_space.js";
import { findProblems } from "./enforce.js";
import { findingOf } from "./problem.js";
import { trialRestore } from "./trial.js";

export async function check(request: CheckRequest): Promise<CheckResult> {
  const { source, target, accepted = [], report } = request;
  const migrated = await databasesToMigrate(source);
  const databases = migrated.map(({ name }) => name);
  const copied = target === null ? [] : ((await readState(target))?.databases ?? []);
  const toCopy = databases.filter((name) => !copied.some((each) => each.name === name));
  report("checking settings, roles and catalogs");
  const problems = [...(await findProblems({ source, target, databases }))];
  if (target !== null) problems.push(...(await trialRestore(source, target, migrated, request)));
  problems.push(...(await settingsNotCopied(source, target, databases.includes("postgres"))));
  const bytes = await sizeOf(source, databases);
  problems.push(...(await diskSpaceFindings(request, databases, bytes)));
  const findings = problems.map((problem) => findingOf(problem, accepted, toCopy));
  const ofKind = (wanted: string) => findings.filter(({ kind }) => kind === wanted);
  return { databases, bytes, findings: [...ofKind("stop"), ...ofKind("note")] };
}
