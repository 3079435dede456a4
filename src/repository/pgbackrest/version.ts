import type { OsUser } from "../../platform/os_user.js";
import { traitsOf } from "../../postgres/versions.js";
import { RepositoryError } from "../repository.js";
import { runTool } from "../tool_process.js";
import { PROGRAM } from "./cli.js";

/** Returns N for release 2.N. @throws RepositoryError if pgBackRest is missing, or too old for this major version of PostgreSQL. */
export async function checkBackrest(major: number, user: OsUser, signal: AbortSignal): Promise<number> {
  const { status, stdout, stderr } = await runTool({ program: PROGRAM, args: ["version"], user, signal });
  const [version, first, second] = /(\d+)\.(\d+)\S*/.exec(stdout.toString()) ?? [];
  if (status !== 0 || version === undefined)
    throw new RepositoryError(
      "backup_tool_failed",
      `pgbackrest version failed with status ${status}: ${stderr.trim()}`,
    );
  const needed = traitsOf(major).backrestRelease;
  if (Number(first) > 2) return Number.POSITIVE_INFINITY;
  if (Number(first) === 2 && Number(second) >= needed) return Number(second);
  throw new RepositoryError(
    "backup_tool_too_old",
    `pgBackRest ${version} does not support PostgreSQL ${major}. Hint: install pgBackRest 2.${needed} or later.`,
  );
}
