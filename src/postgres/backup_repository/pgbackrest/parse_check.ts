/** Lets pgBackRest parse the user's configuration. `help COMMAND` loads its options, and contacts no repository. */

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Failure } from "../../../core/failure.js";
import { chownToUser, type OsUser } from "../../../platform/process/os_user.js";
import type { RepositoryConfig } from "../settings.js";
import { runTool } from "../tool_process.js";
import { BackrestCli, PROGRAM } from "./cli.js";

const COMMANDS = { read: ["restore", "archive-get"], write: ["backup", "archive-push", "restore", "archive-get"] };

interface Host {
  readonly user: OsUser;
  readonly access: "read" | "write";
}

/** @throws Failure that quotes no line, which may contain a secret. */
export async function checkParsing(config: RepositoryConfig, host: Host, signal: AbortSignal): Promise<void> {
  const { repository } = config;
  if (repository.kind !== "config_file") return;
  const { user, access } = host;
  // With two repositories, pgBackRest gets a generated copy of the file.
  await using scratch =
    repository.only === undefined ? null : await mkdtempDisposable(join(tmpdir(), "quorate-check-"));
  const cli = new BackrestCli(config, { user, directory: scratch?.path ?? "" });
  if (scratch !== null) {
    await chownToUser(user, scratch.path);
    await cli.configure();
  }
  for (const command of COMMANDS[access]) {
    const args = [...cli.commonArgs, "--log-level-stderr=error", "help", command];
    const { status, stdout, stderr } = await runTool({ program: PROGRAM, args, user, signal });
    if (status === 0) continue;
    const error = /ERROR: \[\d+\]: (.*)/.exec(`${stderr}\n${stdout}`)?.[1] ?? `exit status ${status}`;
    // The line numbers of the copy are not those of the file.
    const [, cause = error, line = "", content = ""] = /^(.*?)( at line \d+): (.*)/.exec(error) ?? [];
    throw new Failure(
      "backup_setup_unsupported",
      `pgBackRest could not read ${repository.path} or its conf.d: ${cause}${scratch === null ? line : ""}`,
      { hint: hintFor(content) },
    );
  }
}

function hintFor(line: string): string {
  if (/^[\uFEFF\uFFFD]/.test(line)) return "save the file as UTF-8 without a byte order mark";
  return line.trimStart().startsWith(";") ? "begin a comment with #" : "correct the file";
}
