import { type Command, Option } from "commander";
import { requireNode } from "../../admin_client/configuration/lookup.js";
import type { Cluster } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { withInterrupt } from "../../admin_client/waiting.js";
import { addCommonOptions, type CommonOptions } from "../../cli/arguments/options.js";
import type { CliContext } from "../../cli/context.js";
import { printResult } from "../../cli/output/render.js";
import { openCluster, runQuery } from "../../cli/query.js";
import type { BackupJobJson, BackupJson, BackupListJson } from "../../json_output/backup.js";
import type { RepoNumber } from "../../postgres/backup_repository/settings.js";
import { parseRepo, requireSecondRepository } from "./client.js";
import {
  awaitJob,
  fetchStoredConfiguration,
  listBackups,
  recordVerdict,
  type StartedJob,
  startOnLeader,
  startVerification,
} from "./command/operations.js";
import { renderBackupList, renderJob, renderStoredConfiguration } from "./text.js";

const EXIT_CODES = `

Exit codes: 0 success, 1 failure or unknown outcome, 3 no sidecar responded, 4 refused, 130 interrupted.`;

const NOW_HELP = `
Examples:
  quorate backup now
  quorate backup now --type full --json

The leader takes the backup, after any that is running, and then applies backup.retention. The backup is a full one if
the repository has none to build on. It continues if this command is interrupted, and is aborted if the leader changes.`;

const EXPIRE_HELP = `
Examples:
  quorate backup expire

Frees space without taking a backup, also in a repository that is full. After lowering backup.retention.full, first run
quorate reload --all. No backup expires while the newest full backup is damaged, or while a restore can be undone.`;

const LIST_HELP = `
Examples:
  quorate backup list
  quorate backup list --node n2                 also tests that n2 can read the repository`;

const VERIFY_HELP = `
Examples:
  quorate backup verify
  quorate backup verify --backup 20260301-020000F --on n3

Restores the backup into a scratch directory next to the data directory, replays the WAL archive to its end, checks the
result, and removes the directory. The node needs free disk space for a copy of the data. Verify the oldest backup to
check the whole archive. The verification continues if this command is interrupted.`;

const CONFIG_HELP = `
Examples:
  quorate backup config
  quorate backup config --backup 20260301-020000F

Prints the nodes, policy, parameters, and hba and ident lines that are stored with the backups, in the syntax of
quorate.yaml and without secrets. It also works on nodes without data, which read restore_from if they have no backups
of their own.`;

const CERTIFICATE_HELP = "node whose certificate to use";

type JobOptions = CommonOptions & { readonly repo?: RepoNumber };
type NowOptions = JobOptions & { readonly type: BackupJson["type"]; readonly newRepository?: boolean };
type SelectOptions = JobOptions & { readonly backup?: string; readonly on?: string };

export function registerBackup(program: Command, context: CliContext): void {
  const group = program.command("backup").description("take, list, verify and expire base backups");
  const type = new Option("--type <type>", "type of the backup")
    .choices(["full", "differential", "incremental"])
    .default("incremental");
  const now = group.command("now").description("take a base backup").addOption(type);
  now.option("--new-repository", "create the stanza again, if it has disappeared and its backups are lost for good");
  now.option("--repo <number>", "back up to repository 1, or to 2 in backup.second (default: 1)", parseRepo);
  addCommonOptions(now.addHelpText("after", NOW_HELP + EXIT_CODES), CERTIFICATE_HELP).action(
    async (options: NowOptions) => {
      const job = {
        kind: "backup",
        type: options.type,
        repo: options.repo,
        new_repository: options.newRepository,
      } as const;
      await runJob(context, options, (cluster) => startOnLeader(context, cluster, job));
    },
  );

  const expire = group.command("expire").description("apply backup.retention now, and remove incomplete backups");
  expire.option("--repo <number>", "apply the retention of repository 1 or 2 (default: 1)", parseRepo);
  addCommonOptions(expire.addHelpText("after", EXPIRE_HELP + EXIT_CODES), CERTIFICATE_HELP).action(
    async (options: JobOptions) => {
      await runJob(context, options, (cluster) =>
        startOnLeader(context, cluster, { kind: "expire", repo: options.repo }),
      );
    },
  );

  const list = group.command("list").description("list the base backups and the recoverable time range");
  list.addHelpText("after", LIST_HELP + EXIT_CODES);
  addCommonOptions(list, "node that reads the repository (default: the leader)").action(
    async (options: CommonOptions) => {
      const fetch = (cluster: Cluster) => listBackups(cluster, dataNode(context, cluster, options.node));
      const exitCode = ({ repositories = [] }: BackupListJson) =>
        repositories.some(({ error }) => error !== null) ? EXIT.failed : EXIT.done;
      await runQuery(context, options, { fetch, render: renderBackupList, exitCode });
    },
  );

  const config = group
    .command("config")
    .description("print the configuration that is stored with the backups")
    .option("--backup <label>", "backup whose configuration to print (default: the newest)");
  addCommonOptions(config.addHelpText("after", CONFIG_HELP + EXIT_CODES), CERTIFICATE_HELP).action(
    async (options: SelectOptions) => {
      const fetch = (cluster: Cluster) => fetchStoredConfiguration(cluster, options.backup ?? null);
      await runQuery(context, options, { fetch, render: renderStoredConfiguration });
    },
  );

  const verify = group
    .command("verify")
    .description("test a restore: restore a backup into a scratch directory, replay the WAL archive and check it")
    .option("--backup <label>", "backup to verify (default: the newest)")
    .option(
      "--repo <number>",
      "verify a backup in repository 1 or 2 (default: 1, unless only 2 has --backup)",
      parseRepo,
    )
    .option("--on <node>", "node on which to restore (default: the follower with the most free disk space)");
  addCommonOptions(verify.addHelpText("after", VERIFY_HELP + EXIT_CODES), CERTIFICATE_HELP).action(
    async (options: SelectOptions) => {
      await runJob(context, options, (cluster) =>
        startVerification(
          context,
          cluster,
          dataNode(context, cluster, options.on),
          options.backup ?? null,
          options.repo,
        ),
      );
    },
  );
}

function dataNode(context: CliContext, { config }: Cluster, id: string | undefined) {
  const node = id === undefined ? null : requireNode(context, config, id);
  if (node?.witness !== true) return node;
  throw new CommandFailed(
    EXIT.usage,
    "invalid_argument",
    `${node.id} is a witness, which has no access to the repository`,
    { hint: "specify a data node" },
  );
}

async function runJob(context: CliContext, options: JobOptions, start: (cluster: Cluster) => Promise<StartedJob>) {
  const cluster = await openCluster(context, options);
  await requireSecondRepository(cluster, options.repo);
  const started = await start(cluster);
  const interrupted = new AbortController();
  const job = await withInterrupt(context, (signal) => awaitJob(context, cluster, started, signal), interrupted);
  await recordVerdict(context, cluster, job, interrupted.signal);
  const json: BackupJobJson = { schema: "quorate.backup_job/1", ok: job.state === "succeeded", ...job };
  printResult(context, options, json, renderJob);
  if (job.error !== null) throw new CommandFailed(EXIT.failed, job.error.code, job.error.message);
  if (json.ok) return;
  const message = `interrupted: the job continues on ${job.node}, and quorate status reports it if it fails`;
  throw new CommandFailed(EXIT.interrupted, "interrupted", message);
}
