/** Checks that this host has what a repository's configuration needs. It changes nothing. */

import type { Hinted } from "../../core/failure.js";
import { errorCodeOf, Failure } from "../../core/failure.js";
import { errorParts } from "../../platform/errors.js";
import { abortAfter } from "../../platform/polling.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { checkBackrest } from "./pgbackrest/cli.js";
import { checkParsing } from "./pgbackrest/parse_check.js";
import { checkSetup } from "./pgbackrest/setup.js";
import type { RepositoryConfig } from "./settings.js";
import { readSecret } from "./tool_files.js";
import { runTool } from "./tool_process.js";

export interface HostProblem extends Hinted {
  /** Within the section. */
  readonly key: readonly string[];
  readonly code: string;
}

interface Host {
  readonly user: OsUser;
  /** The major version of PostgreSQL. */
  readonly major: number;
  readonly access: "read" | "write";
}

/** A mount that hangs is not an error in the configuration. */
const DEADLINE_MS = 10_000;

export async function checkHost(config: RepositoryConfig, host: Host): Promise<readonly HostProblem[]> {
  const { repository, passphrase_file } = config;
  if (repository.kind === "commands") return [];
  const signal = abortAfter(DEADLINE_MS);
  const test = async (path: string, flags: readonly string[], requirement: string) => {
    const args = flags.flatMap((flag) => ["-a", flag, path]).slice(1);
    if ((await runTool({ program: "test", args, user: host.user, signal })).status === 0) return;
    throw new Failure("backup_path_unusable", `user ${host.user.name} cannot use ${path}`, {
      hint: requirement,
    });
  };
  const readable = (path: string) => test(path, ["-r"], "the file must exist and be readable");
  // pgBackRest would create a missing directory, on the local disk if the shared one is not mounted.
  const directory = (path: string) =>
    test(path, ["-d", host.access === "write" ? "-w" : "-r"], `mount the shared directory with ${host.access} access`);
  const s3 = repository.kind === "s3" ? repository : null;
  const problems: HostProblem[] = [];
  let release = 0;
  const tool = async () => {
    release = await checkBackrest(host.major, host.user, signal);
  };
  const setup = async () => problems.length === 0 && !signal.aborted && checkSetup(config, release);
  const parse = async () => problems.length === 0 && checkParsing(config, host, signal);
  const checks: readonly (readonly [string, string | null | undefined, (value: string) => Promise<unknown>])[] = [
    ["tool", config.tool, tool],
    [
      "",
      config.repo === 2 ? "timeout" : null,
      (program) => runTool({ program, args: ["5", "true"], user: host.user, signal }),
    ],
    ["passphrase_file", passphrase_file, readSecret],
    ["config_file", repository.kind === "config_file" ? repository.path : null, readable],
    ["repository.path", repository.kind === "path" ? repository.path : null, directory],
    ["repository.s3.ca_file", s3?.ca_file, readable],
    ["repository.s3.key_file", s3?.key_file, readSecret],
    ["repository.s3.secret_file", s3?.secret_file, readSecret],
    [
      repository.kind === "config_file" ? "config_file" : "options",
      host.access === "write" ? config.tool : null,
      setup,
    ],
    ["config_file", config.tool, parse],
  ];
  for (const [key, value, check] of checks) {
    if (!value) continue;
    await check(value).catch((error: unknown) => {
      if (error === signal.reason) return;
      const code = errorCodeOf(error, "backup_tool_failed");
      problems.push({ key: key === "" ? [] : key.split("."), code, ...errorParts(error) });
    });
  }
  return problems;
}
