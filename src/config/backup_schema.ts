/** The sections `backup`, `restore_from` and `masking` of the schema in schema.ts. */

import * as z from "zod";
import { TOOLS } from "../postgres/backup_repository/settings.js";
import { cronError } from "./cron.js";
import { key } from "./key.js";
import { booleanKey, integerInRange, invalidValue, settingValue, withForm } from "./value_types.js";

export const DEFAULT_SCHEDULE = { full: "0 2 * * 0", incremental: "0 2 * * 1-6" } as const;
export const DEFAULT_FULL_BACKUPS = 4;

function matching(pattern: RegExp, what: string, hint: string) {
  return z.string({ error: invalidValue(what, hint) }).regex(pattern, { error: invalidValue(what, hint) });
}

/** A line break would add a line to the tool's configuration file. */
const path = (hint: string) => matching(/^[^\r\n]+$/, "a path", hint);

const s3 = z.strictObject(
  {
    bucket: key(
      matching(/^[\w.-]+$/, "a bucket name", "use the name without s3://"),
      "Name of the bucket.",
      "required",
    ),
    endpoint: key(
      matching(/^(https:\/\/)?[\w.-]+(:\d{1,5})?\/?$/, "an endpoint with TLS", "use HOST, HOST:PORT or https://HOST"),
      "Host name of the service, with an optional port. Connections always use TLS.",
      { text: "`s3.REGION.amazonaws.com`" },
    ),
    region: key(matching(/^[\w-]+$/, "a region", "use a name such as us-east-1"), "Region of the bucket.", "required"),
    path: key(path("use a prefix such as /quorate"), "Prefix within the bucket.", { value: "/" }),
    uri_style: key(
      matching(/^(host|path)$/, "a URI style", "use host or path"),
      "`host` puts the bucket into the host name. Most self-hosted services need `path`.",
      { value: "host" },
    ),
    ca_file: key(path("specify the CA certificate file"), "CA certificate of the endpoint.", {
      text: "the system's",
    }),
    key_file: key(path("specify a file that contains only the key"), "File with the access key ID.", {
      text: "`AWS_ACCESS_KEY_ID`",
    }),
    secret_file: key(path("specify a file that contains only the secret"), "File with the secret access key.", {
      text: "`AWS_SECRET_ACCESS_KEY`",
    }),
  },
  { error: invalidValue("a map", "use { bucket: NAME, region: REGION }") },
);

const repository = z.strictObject(
  {
    path: key(path("specify a directory"), "Directory that all hosts share, such as an NFS mount."),
    s3: key(s3, "S3-compatible object storage."),
  },
  { error: invalidValue("a map", "use { path: DIRECTORY } or { s3: { bucket: NAME, region: REGION } }") },
);

const stanza = withForm(
  { kind: "name" },
  matching(/^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/, "a valid stanza name", "use letters, digits, `_`, `.` and `-`"),
);

const shellCommand = matching(
  /^[^\r\n]*\S[^\r\n]*$/,
  "a shell command on one line",
  "move longer commands into a script",
);

const reading = {
  fetch: key(shellCommand, "Copies the archived file `%f` to the path `%p`, like `restore_command`.", "required"),
  not_found_code: key(
    integerInRange("an exit code", 1, 125),
    "Exit code of `fetch` for a file that is not in the archive. A failure must have another code.",
    { value: 1 },
  ),
  list: key(shellCommand, "Prints the names of all archived files, one per line.", "required"),
  restore: key(
    shellCommand,
    "Restores the backup `$QUORATE_BACKUP_LABEL` into the empty directory `$PGDATA`. Backups with tablespaces are refused.",
    "required",
  ),
};

const writing = {
  archive: key(
    shellCommand,
    "Stores the file at `%p` under the name `%f`, like `archive_command`. It must accept a file that is already archived, and the JSON files that describe backups.",
    "required",
  ),
  backup: key(
    shellCommand,
    "Takes a full base backup of the server at `$PGHOST`, and stores it as `$QUORATE_BACKUP_LABEL`. `$PGPORT`, `$PGUSER`, `$PGOPTIONS` and `$PGDATA` are set too.",
    "required",
  ),
  expire: key(
    shellCommand,
    "Removes the archived files whose names sort before `$QUORATE_OLDEST_FILE`, except `*.history`, and then the backups whose labels sort before `$QUORATE_BACKUP_LABEL`. Without it, nothing is removed.",
  ),
};

const COMMANDS_ERROR = {
  error: invalidValue("a map of commands", "add lines such as `fetch: COMMAND` below this key"),
};
const COMMANDS = "Shell commands for `tool: command`, instead of `repository`. They run as the PostgreSQL user.";

const common = {
  tool: key(
    matching(new RegExp(`^(${TOOLS.join("|")})$`), "a supported backup tool", `use ${TOOLS.join(" or ")}`),
    "`pgbackrest`, which must be in the `PATH` of every node except witnesses, or `command` for your own `commands`.",
    "required",
  ),
  repository: key(repository, "Location of the backups and the WAL archive: either `path` or `s3`."),
  passphrase_file: key(
    path("specify a file that contains only the passphrase"),
    "File with the passphrase that encrypts the repository. It cannot be added or changed later.",
  ),
  options: key(
    z.record(z.string(), settingValue, { error: invalidValue("a map of options", "use { compress-type: zst }") }),
    "Further options for the tool's configuration file, such as `process-max: 4`.",
  ),
  config_file: key(
    path("specify the tool's configuration file"),
    "Your own configuration file for the tool, instead of `repository`, `passphrase_file` and `options`.",
  ),
};

const cron = z
  .string({ error: invalidValue("a schedule", 'use a cron expression such as "0 2 * * 0", or off') })
  .superRefine((text, context) => {
    const message = text === "off" ? null : cronError(text);
    if (message !== null) context.addIssue({ code: "custom", message });
  });

const schedule = z.strictObject(
  {
    full: key(cron, "When to take a full backup.", { value: DEFAULT_SCHEDULE.full }),
    incremental: key(cron, "When to take an incremental backup. Not available with `tool: command`.", {
      value: DEFAULT_SCHEDULE.incremental,
    }),
    verify: key(cron, "When to test a restore of the newest backup, as `quorate backup verify` does.", {
      value: "off",
    }),
  },
  { error: invalidValue("a schedule", 'use { full: "0 2 * * 0", incremental: "0 2 * * 1-6" }, or off') },
);

/** A program that writes YAML 1.1, such as Helm or Ansible, turns `off` into `false`. */
function expandOff(value: unknown): unknown {
  if (value === "off" || value === false) return { full: "off", incremental: "off" };
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, text]) => [name, text === false ? "off" : text]));
}

const retention = z.strictObject(
  {
    full: key(
      integerInRange("a number of backups", 1, 9999),
      "Number of full backups to keep, with their incremental backups and WAL. With `config_file`, that file sets the default.",
      { value: DEFAULT_FULL_BACKUPS },
    ),
  },
  { error: invalidValue("a map", "use { full: 4 }, or remove this key") },
);

const SECTION_ERROR = { error: invalidValue("a map", "use { tool: pgbackrest, repository: { path: DIRECTORY } }") };

const scheduleKey = key(
  withForm({ kind: "schedule" }, z.preprocess(expandOff, schedule)),
  "Cron expressions, in UTC. Each of them, or the whole section, can be `off`.",
);
const retentionKey = key(retention, "What the repository keeps.");

const second = z.strictObject(
  {
    repository: common.repository,
    passphrase_file: common.passphrase_file,
    options: common.options,
    config_file: key(
      path("specify the tool's configuration file"),
      "Your own configuration file for this repository. If it is the same as `backup.config_file`, its `repo2` is used.",
    ),
    schedule: scheduleKey,
    retention: retentionKey,
  },
  { error: invalidValue("a map", "use { repository: { s3: { bucket: NAME, region: REGION } } }") },
);

export const backup = z.strictObject(
  {
    ...common,
    commands: key(z.strictObject({ ...writing, ...reading }, COMMANDS_ERROR), COMMANDS),
    stanza: key(stanza, "Name of this cluster in the repository.", { text: "the cluster name" }),
    schedule: scheduleKey,
    retention: retentionKey,
    replicas: key(booleanKey("replicas"), "Builds replicas from the repository where possible.", { value: true }),
    second: key(
      second,
      "A second pgBackRest repository, which also receives all WAL. It shares only `stanza` and `replicas` with the first.",
    ),
  },
  SECTION_ERROR,
);

export const restoreFrom = z.strictObject(
  {
    ...common,
    commands: key(z.strictObject(reading, COMMANDS_ERROR), COMMANDS),
    stanza: key(stanza, "Name of the other cluster in its repository. Required for `pgbackrest`."),
  },
  SECTION_ERROR,
);

const MASKING_HINT = "list files for each database, as in `shop: [mask.sql]`";
export const masking = z.record(
  z.string(),
  z.array(path(MASKING_HINT), { error: invalidValue("a list of files", MASKING_HINT) }),
  { error: invalidValue("a map of databases", MASKING_HINT) },
);

export type FileBackup = z.output<typeof backup>;
export type FileRepository = Omit<FileBackup, "schedule" | "retention" | "replicas" | "second">;

export const BACKUP_KEYS: Readonly<Record<string, readonly string[]>> = {
  backup: Object.keys(backup.shape),
  "backup.repository": Object.keys(repository.shape),
  "backup.repository.s3": Object.keys(s3.shape),
  "backup.commands": Object.keys({ ...writing, ...reading }),
  "backup.schedule": Object.keys(schedule.shape),
  "backup.retention": Object.keys(retention.shape),
  "backup.second": Object.keys(second.shape),
  "backup.second.repository": Object.keys(repository.shape),
  "backup.second.repository.s3": Object.keys(s3.shape),
  "backup.second.schedule": Object.keys(schedule.shape),
  "backup.second.retention": Object.keys(retention.shape),
  restore_from: Object.keys(restoreFrom.shape),
  "restore_from.commands": Object.keys(reading),
  "restore_from.repository": Object.keys(repository.shape),
  "restore_from.repository.s3": Object.keys(s3.shape),
};
