import type { OsUser } from "../../platform/os_user.js";
import { RepositoryError } from "../repository.js";
import { runTool } from "../tool_process.js";
import { PROGRAM } from "./cli.js";

/** The first release 2.N that supports a major version of PostgreSQL. Annotations need 2.41 too. */
const FIRST_RELEASE: ReadonlyMap<number, number> = new Map([
  [15, 41],
  [16, 46],
  [17, 53],
  [18, 55],
]);

/** @throws RepositoryError if pgBackRest is missing, or too old for this major version of PostgreSQL. */
export async function checkBackrest(major: number, user: OsUser, signal: AbortSignal): Promise<void> {
  const { status, stdout, stderr } = await runTool({ program: PROGRAM, args: ["version"], user, signal });
  const [version, first, second] = /(\d+)\.(\d+)\S*/.exec(stdout.toString()) ?? [];
  if (status !== 0 || version === undefined)
    throw new RepositoryError(
      "backup_tool_failed",
      `pgbackrest version failed with status ${status}: ${stderr.trim()}`,
    );
  const needed = FIRST_RELEASE.get(major) ?? Math.max(...FIRST_RELEASE.values());
  if (Number(first) > 2 || (Number(first) === 2 && Number(second) >= needed)) return;
  throw new RepositoryError(
    "backup_tool_too_old",
    `pgBackRest ${version} does not support PostgreSQL ${major}. Hint: install pgBackRest 2.${needed} or later.`,
  );
}
