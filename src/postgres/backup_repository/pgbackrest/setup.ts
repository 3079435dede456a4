/** Finds the parts of an existing pgBackRest configuration that Quorate cannot work with. */

import { readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { Failure } from "../../../core/failure.js";
import { exists } from "../../../platform/exists.js";
import { otherSections, readUserText } from "../../../platform/user_text.js";
import type { Location, RepositoryConfig } from "../settings.js";

/** Before release 2.55, `backup` and `expire` run only on the repository host. */
const REMOTE_BACKUP_RELEASE = 55;
export const REPOSITORY_HOST_HINT = `a repository host (repo1-host) needs pgBackRest 2.${REMOTE_BACKUP_RELEASE} or later. Upgrade it, or use shared storage or S3`;

/** The directory whose `conf.d` belongs to the user's file. With `--config` alone, pgBackRest reads none. */
export function configDirectory({ repository }: RepositoryConfig): string | null {
  if (repository.kind !== "config_file" || basename(repository.path) !== "pgbackrest.conf") return null;
  return repository.path === "/etc/pgbackrest.conf" ? "/etc/pgbackrest" : dirname(repository.path);
}

export function severalRepositories(others: readonly string[]): Failure {
  return new Failure(
    "backup_setup_unsupported",
    `the pgBackRest configuration has further repositories: Quorate neither backs up to ${others.join(" and ")} ` +
      "nor restores from there",
    {
      hint:
        "for a file with repo1 and repo2, name it in backup.second.config_file too. In options, use the prefix " +
        "repo1 for either repository. A third one is not supported",
    },
  );
}

/** @param release N in pgBackRest 2.N. @throws Failure that names the unsupported option. */
export async function checkSetup(config: RepositoryConfig, release: number): Promise<void> {
  const names = await optionNames(config);
  const [, ...others] = [...new Set(names.flatMap((name) => /^repo\d+(?=-)/.exec(name) ?? []))].sort();
  if (others.length > 0) throw severalRepositories(others);
  const refuse = (pattern: RegExp, hint: string) => {
    const name = names.find((each) => pattern.test(each));
    if (name === undefined) return;
    throw new Failure("backup_setup_unsupported", `pgBackRest option ${name} is not supported`, { hint });
  };
  refuse(/^(pg|db)1?-host$/, "remove it, because the leader backs up its local server");
  if (release < REMOTE_BACKUP_RELEASE) refuse(/^(repo\d*|backup)-host$/, REPOSITORY_HOST_HINT);
}

/** The options that apply to the stanza. */
async function optionNames(config: RepositoryConfig): Promise<readonly string[]> {
  const { repository, stanza, options } = config;
  if (repository.kind !== "config_file") return ["repo1-path", ...Object.keys(options)];
  return optionNamesIn(await readUserFiles(config, repository), stanza);
}

/** @param section its text, from the name on. */
function appliesTo(stanza: string, section: string): boolean {
  return ["global", stanza].includes(section.split(/[:\]]/, 1)[0] ?? "");
}

/** The sections that apply to the stanza. */
export function sectionsOf(text: string, stanza: string): string {
  return text
    .split(/^[ \t]*\[/m)
    .filter((section) => appliesTo(stanza, section))
    .join("\n");
}

function optionNamesIn(text: string, stanza: string): readonly string[] {
  return sectionsOf(text, stanza).match(/(?<=^[ \t]*)[\w-]+(?=[ \t]*=)/gm) ?? [];
}

/** The user's file and its `conf.d`. With `only`, the options of the other repository are left out. */
export async function readUserFiles(
  config: RepositoryConfig,
  { path, only }: Extract<Location, { kind: "config_file" }>,
): Promise<string> {
  const files = [path];
  const directory = configDirectory(config);
  if (directory !== null && (await exists(join(directory, "conf.d"))))
    for (const name of await readdir(join(directory, "conf.d")))
      if (name.endsWith(".conf")) files.push(join(directory, "conf.d", name));
  const isUsed = (section: string) => appliesTo(config.stanza, section);
  const text = (await Promise.all(files.map((file) => readUserText(file, otherSections(isUsed))))).join("\n");
  if (only === undefined) return text;
  // pgBackRest would use its default directory on the local disk.
  if (!optionNamesIn(text, config.stanza).some((name) => name.startsWith(`repo${only}-`)))
    throw new Failure("backup_setup_unsupported", `${path} does not define repo${only}`, {
      hint: "add it, or give backup.second a location of its own",
    });
  return text.replace(only === 1 ? /^[ \t]*repo2-.*/gm : /^[ \t]*repo1?-.*/gm, "");
}
