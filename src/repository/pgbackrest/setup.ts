/** Finds the parts of an existing pgBackRest configuration that Quorate cannot work with. */
import { readdir, readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { exists } from "../../platform/exists.js";
import { RepositoryError } from "../repository.js";
import type { RepositoryConfig } from "../settings.js";

/** Before release 2.55, `backup` and `expire` run only on the repository host. */
const REMOTE_BACKUP_RELEASE = 55;
export const REPOSITORY_HOST_HINT = `a repository host (repo1-host) needs pgBackRest 2.${REMOTE_BACKUP_RELEASE} or later. Upgrade it, or use shared storage or S3`;

/** The directory whose `conf.d` belongs to the user's file. With `--config` alone, pgBackRest reads none. */
export function configDirectory({ repository }: RepositoryConfig): string | null {
  if (repository.kind !== "config_file" || basename(repository.path) !== "pgbackrest.conf") return null;
  return repository.path === "/etc/pgbackrest.conf" ? "/etc/pgbackrest" : dirname(repository.path);
}

export function severalRepositories(others: readonly string[]): RepositoryError {
  return new RepositoryError(
    "backup_setup_unsupported",
    `several pgBackRest repositories are not supported: Quorate neither backs up to ${others.join(" and ")} nor ` +
      "restores from there. Hint: configure only one, as repo1, and replicate its storage for a second copy.",
  );
}

/** @param release N in pgBackRest 2.N. @throws RepositoryError that names the unsupported option. */
export async function checkSetup(config: RepositoryConfig, release: number): Promise<void> {
  const names = await optionNames(config);
  const [, ...others] = [...new Set(names.flatMap((name) => /^repo\d+(?=-)/.exec(name) ?? []))].sort();
  if (others.length > 0) throw severalRepositories(others);
  const refuse = (pattern: RegExp, hint: string) => {
    const name = names.find((each) => pattern.test(each));
    if (name === undefined) return;
    throw new RepositoryError("backup_setup_unsupported", `pgBackRest option ${name} is not supported. Hint: ${hint}.`);
  };
  refuse(/^(pg|db)1?-host$/, "remove it, because the leader backs up its local server");
  if (release < REMOTE_BACKUP_RELEASE) refuse(/^(repo\d*|backup)-host$/, REPOSITORY_HOST_HINT);
}

/** The options that apply to the stanza. */
async function optionNames(config: RepositoryConfig): Promise<readonly string[]> {
  const { repository, stanza, options } = config;
  if (repository.kind !== "config_file") return ["repo1-path", ...Object.keys(options)];
  const files = [repository.path];
  const directory = configDirectory(config);
  if (directory !== null && (await exists(join(directory, "conf.d"))))
    for (const name of await readdir(join(directory, "conf.d")))
      if (name.endsWith(".conf")) files.push(join(directory, "conf.d", name));
  const text = (await Promise.all(files.map((file) => readFile(file, "utf8")))).join("\n");
  return text
    .split(/^\s*\[/m)
    .filter((section) => ["global", stanza].includes(section.split(/[:\]]/, 1)[0] ?? ""))
    .flatMap((section) => section.match(/(?<=^[ \t]*)[\w-]+(?=[ \t]*=)/gm) ?? []);
}
