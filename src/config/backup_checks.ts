/** Checks of `backup` and `restore_from` that involve more than one value. */
import { sep } from "node:path";
import { lookUp } from "../core/lookup.js";
import { describeRepository, type RepositoryConfig } from "../postgres/backup_repository/settings.js";
import type { FileBackup, FileRepository } from "./backup_schema.js";
import { type CheckInput, isRejected } from "./check_input.js";
import { nodeDirectories } from "./cluster_config.js";
import type { Problem } from "./problems.js";
import type { Path } from "./source.js";

type Finding = readonly [Path, string];

export function checkBackup(input: CheckInput): readonly Problem[] {
  const { source, file } = input;
  const sections = (["backup", "restore_from"] as const).flatMap((name) => {
    const section = file[name];
    if (section === undefined) return [];
    if (isRejected(input, [name, "tool"])) return [];
    const findings = section.tool === "command" ? checkCommands(section, name) : checkBackrestKeys(section, name);
    return findings
      .filter(([path]) => path.includes("options") || !isRejected(input, [name, ...path]))
      .map(([path, message]): Finding => [[name, ...path], message]);
  });
  const locations = sections.length === 0 && input.refused.length === 0 ? unsafeLocations(input) : [];
  return [...sections, ...locations, ...ownArchiveCommands(input)].map(([path, text]) => source.problem(path, text));
}

function checkBackrestKeys(section: FileBackup, name: string): readonly Finding[] {
  const second = section.second === undefined ? [] : checkBackrestKeys({ ...section.second, tool: "pgbackrest" }, name);
  return [
    ...missingKeys(section, name),
    ...conflictingKeys(section),
    ...invalidOptions(section),
    ...second.map(([path, text]): Finding => [["second", ...path], text]),
  ];
}

function checkCommands(section: FileBackup, name: string): readonly Finding[] {
  const { commands, schedule, retention } = section;
  const required = [
    "fetch",
    "list",
    "restore",
    ...(name === "backup" ? (["archive", "backup"] as const) : []),
  ] as const;
  const findings = (["repository", "config_file", "passphrase_file", "options", "stanza", "second"] as const)
    .filter((key) => section[key] !== undefined)
    .map((key): Finding => [[key], "does not apply to `tool: command`; remove this key"]);
  const missing = required.filter((key) => commands?.[key] === undefined);
  if (missing.length > 0)
    findings.push([["commands"], `required key is missing; set the commands ${missing.join(", ")}`]);
  for (const key of ["archive", "fetch"] as const)
    if (commands?.[key]?.includes("%p") === false)
      findings.push([["commands", key], "the command lacks %p; add it as the path of the local file"]);
  if ((schedule?.incremental ?? "off") !== "off")
    findings.push([["schedule", "incremental"], "`tool: command` takes only full backups; remove this key"]);
  if (retention?.full !== undefined && commands?.expire === undefined)
    findings.push([["retention", "full"], "nothing would remove expired backups; set commands.expire"]);
  return findings;
}

function missingKeys({ tool, stanza, repository, config_file }: FileRepository, name: string): readonly Finding[] {
  const s3 = repository?.s3;
  const required: readonly (readonly [boolean, Path, string])[] = [
    [tool === undefined, ["tool"], "set `tool: pgbackrest`"],
    [name === "restore_from" && stanza === undefined, ["stanza"], "set the stanza of the other cluster"],
    [(config_file ?? repository?.path ?? s3) === undefined, ["repository"], "set repository.path or repository.s3"],
    [s3 !== undefined && s3.bucket === undefined, ["repository", "s3", "bucket"], "set the name of the bucket"],
    [s3 !== undefined && s3.region === undefined, ["repository", "s3", "region"], "set a region such as us-east-1"],
    [s3?.key_file !== undefined && !s3.secret_file, ["repository", "s3", "secret_file"], "key_file needs it"],
    [s3?.secret_file !== undefined && !s3.key_file, ["repository", "s3", "key_file"], "secret_file needs it"],
  ];
  return required
    .filter(([isMissing]) => isMissing)
    .map(([, path, hint]) => [path, `required key is missing; ${hint}`]);
}

function conflictingKeys(section: FileRepository): readonly Finding[] {
  if (section.commands !== undefined) return [[["commands"], "requires `tool: command`; set that, or remove this key"]];
  if (section.config_file !== undefined)
    return (["repository", "passphrase_file", "options"] as const)
      .filter((name) => section[name] !== undefined)
      .map((name) => [[name], "cannot be combined with config_file; move the values into that file"]);
  const { path, s3 } = section.repository ?? {};
  return path === undefined || s3 === undefined
    ? []
    : [[["repository", "path"], "cannot be combined with s3; for a prefix within the bucket, use s3.path"]];
}

const REFUSED_OPTIONS: readonly (readonly [RegExp, string])[] = [
  [/[^a-z0-9-]|^-|^$/, "not a valid option name; use the name from pgbackrest.conf, such as process-max"],
  [
    /-(key|key-secret|token|cipher-pass|passphrase|customer-key)$/,
    "this file must not contain secrets; use key_file, secret_file and passphrase_file, or config_file",
  ],
  [/^(pg\d*-|stanza$|config|expire-auto$)/, "the sidecar sets this option; remove it"],
  [/^repo1?-(path|type|s3-(bucket|endpoint|region))$/, "this option follows from repository; set it there"],
  [/^repo1?-retention-full/, "this option follows from retention.full; set it there"],
  [/^archive-(push-)?queue-max$/, "this option discards WAL, which leaves a gap in the archive; remove it"],
];

function invalidOptions({ options = {} }: FileRepository): readonly Finding[] {
  return Object.entries(options).flatMap(([name, value]): Finding[] => {
    const message = /^[^\r\n]+$/.test(String(value))
      ? REFUSED_OPTIONS.find(([pattern]) => pattern.test(name))?.[1]
      : "the value is empty or has several lines; use a single line";
    return message === undefined ? [] : [[["options", name], message]];
  });
}

function unsafeLocations({ nodes }: CheckInput): readonly Finding[] {
  const { backup, restore_from } = nodes.find(({ witness }) => !witness) ?? {};
  if (backup === undefined) return [];
  const own = backup.second === undefined ? [backup] : [backup, backup.second];
  if (new Set(own.map(locationOf)).size < own.length)
    return [[["backup", "second", "repository"], "this is the location of the first repository; use other storage"]];
  if (restore_from !== undefined && own.map(locationOf).includes(locationOf(restore_from)))
    return [
      [
        ["restore_from"],
        "backup would write to this repository; give a copy another directory, S3 path or config_file, or remove " +
          "restore_from to recover the original cluster",
      ],
    ];
  return own.flatMap(({ repository, repo }): Finding[] => {
    if (repository.kind !== "path") return [];
    const { path } = repository;
    const inside = nodes.flatMap(nodeDirectories).find((directory) => (path + sep).startsWith(directory + sep));
    if (inside === undefined) return [];
    const message = `${path} is inside the data directory ${inside}; use a directory that all hosts share`;
    return [[["backup", ...(repo === 2 ? ["second"] : []), "repository", "path"], message]];
  });
}

function locationOf(config: RepositoryConfig): string {
  return describeRepository({ ...config, stanza: "" });
}

function ownArchiveCommands({ file, nodes }: CheckInput): readonly Finding[] {
  if (file.backup === undefined && file.restore_from === undefined) return [];
  const message = file.backup === undefined ? ARCHIVE_COMMAND_IN_COPY : ARCHIVE_COMMAND_IS_DERIVED;
  const blocks = [
    { at: [], postgres: file.postgres },
    ...nodes.map(({ id }) => ({ at: ["nodes", id], postgres: lookUp(file.nodes, id)?.postgres })),
  ];
  return blocks.flatMap(({ at, postgres }) =>
    Object.keys(postgres?.settings ?? {})
      .filter((name) => name.toLowerCase() === "archive_command")
      .map((name): Finding => [[...at, "postgres", "settings", name], message]),
  );
}

export const ARCHIVE_COMMAND_IS_DERIVED = "the section backup sets archive_command; remove one of the two";
const ARCHIVE_COMMAND_IN_COPY =
  "cannot be combined with restore_from, because the original's archive would accept the copy's WAL; remove it, or " +
  "use the section backup";
