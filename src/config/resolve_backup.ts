/** Applies the defaults of `backup` and `restore_from`. backup_checks.ts reports missing keys. */

import { posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import {
  type BackupConfig,
  type Location,
  type RepoNumber,
  type RepositoryConfig,
  TOOLS,
} from "../postgres/backup_repository/settings.js";
import { DEFAULT_FULL_BACKUPS, DEFAULT_SCHEDULE, type FileBackup, type FileRepository } from "./backup_schema.js";
import type { MaskingFile } from "./cluster_config.js";

type Absolute = (path: string) => string;

export function resolveRepository(section: FileRepository, cluster: string, absolute: Absolute): RepositoryConfig {
  const options = Object.entries(section.options ?? {}).map(([name, value]) => [name, optionText(value)]);
  return {
    tool: TOOLS.find((tool) => tool === section.tool) ?? TOOLS[0],
    stanza: section.stanza ?? cluster,
    repository: locationOf(section, absolute),
    passphrase_file: section.passphrase_file === undefined ? null : absolute(section.passphrase_file),
    options: Object.fromEntries(options),
  };
}

export function resolveBackup(section: FileBackup, cluster: string, absolute: Absolute): BackupConfig {
  const first = resolveOne(section, cluster, absolute);
  if (section.second === undefined) return first;
  const { tool, stanza, replicas } = section;
  const second = resolveOne({ tool, stanza, replicas, ...section.second }, cluster, absolute);
  const isSameLocation = isDeepStrictEqual(first.repository, second.repository);
  const numbered = ({ repository, ...config }: BackupConfig, repo: RepoNumber): BackupConfig => ({
    ...config,
    repo,
    repository: isSameLocation && repository.kind === "config_file" ? { ...repository, only: repo } : repository,
  });
  return { ...numbered(first, 1), second: numbered(second, 2) };
}

export function resolveMasking(section: Readonly<Record<string, readonly string[]>>, absolute: Absolute) {
  return Object.entries(section).flatMap(([target, files]) => {
    const [, role = null, database = target] = /^([^@]+)@(.+)$/.exec(target) ?? [];
    return files.map((file): MaskingFile => ({ database, role, file: absolute(file) }));
  });
}

function resolveOne(section: FileBackup, cluster: string, absolute: Absolute): BackupConfig {
  const hasCommands = section.tool === "command";
  const {
    full = DEFAULT_SCHEDULE.full,
    incremental = hasCommands ? "off" : DEFAULT_SCHEDULE.incremental,
    verify = "off",
  } = section.schedule ?? {};
  const expires = hasCommands ? section.commands?.expire !== undefined : section.config_file === undefined;
  return {
    ...resolveRepository(section, cluster, absolute),
    owner: cluster,
    schedule: {
      full: full === "off" ? null : full,
      incremental: incremental === "off" ? null : incremental,
      ...(verify === "off" ? {} : { verify }),
    },
    retention: { full: section.retention?.full ?? (expires ? DEFAULT_FULL_BACKUPS : null) },
    replicas: section.replicas ?? true,
  };
}

function optionText(value: string | number | boolean): string {
  if (typeof value === "boolean") return value ? "y" : "n";
  return String(value);
}

function locationOf(
  { tool, commands = {}, repository = {}, config_file }: FileRepository,
  absolute: Absolute,
): Location {
  if (tool === "command") {
    const { archive = null, fetch = null, list = null, backup = null, restore = null, expire = null } = commands;
    return {
      kind: "commands",
      archive,
      fetch,
      list,
      backup,
      restore,
      expire,
      not_found_code: commands.not_found_code ?? 1,
    };
  }
  const { s3, path = "" } = repository;
  if (config_file !== undefined) return { kind: "config_file", path: absolute(config_file) };
  if (s3 === undefined) return { kind: "path", path: absolute(path) };
  const optional = (file: string | undefined) => (file === undefined ? null : absolute(file));
  return {
    kind: "s3",
    bucket: s3.bucket ?? "",
    endpoint: s3.endpoint?.replace(/^https:\/\/|\/$/g, "") ?? `s3.${s3.region}.amazonaws.com`,
    region: s3.region ?? "",
    path: posix.resolve("/", s3.path ?? ""),
    uri_style: s3.uri_style === "path" ? "path" : "host",
    ca_file: optional(s3.ca_file),
    key_file: optional(s3.key_file),
    secret_file: optional(s3.secret_file),
  };
}
