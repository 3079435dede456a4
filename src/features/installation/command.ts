import { resolve } from "node:path";
import { type Command, Option } from "commander";
import { addOutputOption, type OutputFormat } from "../../cli/arguments/options.js";
import { collect, parseDurationOption } from "../../cli/arguments/values.js";
import type { CliContext, RegisterCommand } from "../../cli/context.js";
import { printResult } from "../../cli/output/render.js";
import { formatProblem } from "../../config/problems.js";
import { withHint } from "../../core/failure.js";
import { systemdHost } from "./command/host.js";
import { bundleDir, type InitResult, initWorkingDirectory } from "./command/init.js";
import { setUpHost } from "./command/setup.js";
import type { InitJson } from "./schema.js";
import { formatInit, formatSetup, nextSteps } from "./text.js";

const INIT_EXAMPLES = `
Examples:
  quorate init --cluster shop 10.0.0.1 10.0.0.2 10.0.0.3
  quorate init --cluster shop --zones a,b,c db1=db1.example.com db2=db2.example.com --witness w=10.0.0.3
  quorate init                  create the missing certificates and bundles for the nodes in ./quorate.yaml

Run it on the administrator's machine, not on a node. It writes quorate.yaml, a CA and certificates in quorate-tls/,
and one bundle per host in bundles/NODE, which \`quorate deploy\` or \`quorate setup\` installs. Other commands work in that directory.

A bundle has symbolic links to quorate.yaml and the node's certificate, so it reflects later edits. Copy it with
scp -r or rsync -rL. Existing files are never replaced, and a failed command removes the files that it created.`;

interface InitOptions {
  readonly cluster?: string;
  readonly witness?: readonly string[];
  readonly zones?: string;
  readonly dataDir?: string;
  readonly detect?: number;
  readonly backup?: string;
  readonly dir: string;
  readonly output: OutputFormat;
}

export function registerInit(program: Command, context: CliContext): void {
  const command = program
    .command("init")
    .description("write the configuration, certificates and one bundle per host for a new cluster")
    .argument("[host...]", "PostgreSQL hosts, each as HOST or NAME=HOST (default names: n1, n2, ...)")
    .option("--cluster <name>", "name of the new cluster")
    .option("--witness <host>", "add a witness, as HOST or NAME=HOST; can be repeated", collect)
    .option("--zones <list>", "label the hosts with these comma-separated zones, in order, witnesses last")
    .option("--data-dir <dir>", "store each node's data in DIR/NODE (default: /var/lib/quorate/CLUSTER)")
    .option("--detect <duration>", "failure detection timeout; use 5s on small or shared VMs", parseDurationOption)
    .option("--backup <dir>", "back up with pgBackRest to this directory, which all hosts share")
    .option("--dir <dir>", "write the files to this directory", ".");
  addOutputOption(command)
    .addHelpText("after", INIT_EXAMPLES)
    .action(async (hosts: readonly string[], options: InitOptions) => {
      const result = await initWorkingDirectory(context, {
        hosts,
        witnesses: options.witness ?? [],
        zones: options.zones?.split(",") ?? [],
        cluster: options.cluster ?? null,
        dataRoot: options.dataDir ?? null,
        detectMs: options.detect,
        backupDir: options.backup,
        dir: options.dir,
      });
      const json = resultJson(result);
      printResult(context, options, json, formatInit);
    });
}

function resultJson({ dir, config, warnings, created }: InitResult): InitJson {
  const nodes = config.nodes.map(({ id, host, witness }) => ({ id, host, witness, bundle: bundleDir(dir, id) }));
  const members = config.nodes.filter(({ observer }) => !observer).length;
  return {
    schema: "quorate.init/1",
    cluster: config.cluster,
    dir,
    config: config.file,
    nodes,
    created: [...created],
    warnings: [
      ...warnings.map(formatProblem),
      ...(members === 1
        ? [withHint("a single node tolerates no failure", "configure backups, and add two hosts before production use")]
        : []),
      ...(members === 2 ? [withHint("two nodes tolerate no failure", "add a third host or a witness")] : []),
    ],
    next_steps: nextSteps(config.file, [
      "postgresql",
      ...(config.nodes.some(({ backup }) => backup) ? ["pgbackrest"] : []),
    ]),
  };
}

const SETUP_EXAMPLES = `
Examples:
  quorate setup n1 --disable-postgresql --wait 30m    set up a host of a new cluster from the bundle in ./n1
  quorate setup n4                                    set up a host without waiting for the others

Run it as root. It checks the bundle, the host's address, the PostgreSQL binaries and the ports. It then installs the
files in /etc/quorate, sets QUORATE_NODE in /etc/default/quorate, and enables and starts quorate.service. It replaces
no configuration, certificate or key, and can be repeated.

Debian's package starts an empty PostgreSQL cluster on port 5432. --disable-postgresql stops and masks such a service
and keeps its files. It refuses a server that has databases, tables, roles or clients.

Exit codes: 0 success, 1 failure (see the message), 4 refused with no changes, 78 invalid bundle or configuration.`;

interface SetupOptions {
  readonly disablePostgresql?: true;
  readonly start: boolean;
  readonly wait?: number;
  readonly output: OutputFormat;
}

export function registerSetup(host = systemdHost()): RegisterCommand {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("setup")
      .description("install a bundle from quorate init on this host, and start the service")
      .argument("<bundle>", "directory with this host's copy of bundles/NODE")
      .option("--disable-postgresql", "stop and mask an empty PostgreSQL service that occupies the port")
      .option("--wait <duration>", "wait this long for the bootstrap of the cluster", parseDurationOption)
      .addOption(new Option("--no-start", "do not enable or start the service").conflicts("wait"));
    addOutputOption(command)
      .addHelpText("after", SETUP_EXAMPLES)
      .action(async (bundle: string, options: SetupOptions) => {
        const result = await setUpHost(context, host, {
          bundle,
          disablePostgres: options.disablePostgresql === true,
          start: options.start,
          waitMs: options.wait ?? null,
        });
        printResult(context, options, result, () => formatSetup(result, resolve(bundle)));
      });
  };
}

const DEPLOY_EXAMPLES = `
Examples:
  quorate deploy quorate_*.deb --with postgresql,pgbackrest --disable-postgresql --wait 30m
  quorate deploy quorate_*.deb n4 --with postgresql --disable-postgresql      set up only a new or replaced host

Run it in the directory of quorate init. For one host after another, it connects with ssh as root, installs the packages
with apt-get or dnf, runs quorate setup, and deletes the copied files. For a new cluster, it also creates the directory
backup.repository.path, whose parent must exist. ~/.ssh/config applies. It stops at the first failure, and can be
repeated. It does not update the configuration of a host that is already set up.`;

interface DeployOptions extends Pick<SetupOptions, "disablePostgresql" | "wait" | "output"> {
  readonly with?: readonly string[];
  readonly dir: string;
}

export function registerDeploy(program: Command, context: CliContext): void {
  const command = program
    .command("deploy")
    .description("install the package and run quorate setup on the hosts, over SSH")
    .argument("<package>", "the .deb or .rpm file of Quorate")
    .argument("[node...]", "nodes to set up (default: all)")
    .option("--with <packages>", "also install these comma-separated packages, except on a witness", collect)
    .option("--disable-postgresql", "stop and mask an empty PostgreSQL service that occupies the port")
    .option("--wait <duration>", "wait this long for a healthy cluster", parseDurationOption)
    .option("--dir <dir>", "directory of quorate init", ".");
  addOutputOption(command)
    .addHelpText("after", DEPLOY_EXAMPLES)
    .action(async (packageFile: string, nodes: readonly string[], options: DeployOptions) => {
      const { deploy } = await import("./command/deploy.js");
      const result = await deploy(context, {
        dir: options.dir,
        packageFile,
        nodes,
        packages: options.with?.flatMap((list) => list.split(",").map((name) => name.trim())) ?? [],
        disablePostgres: options.disablePostgresql === true,
        waitMs: options.wait ?? null,
      });
      const next = result.healthy ? `cluster ${result.cluster} is healthy` : "next: quorate status";
      printResult(context, options, result, () => `set up ${result.nodes.join(", ")}\n${next}`);
    });
}
