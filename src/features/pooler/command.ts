import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { type Command, Option } from "commander";
import { missingConfigMessage } from "../../admin_client/configuration/lookup.js";
import { stderrLines } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../../cli/arguments/options.js";
import { invalidOption, requireDuration } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { printResult } from "../../cli/output/render.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import { inKubernetes } from "../../platform/deployment.js";
import { Periodic } from "../../platform/periodic.js";
import { PoolerCluster } from "./command/config.js";
import { ServerCertificateFile } from "./command/server_certificate.js";
import type { CheckOptions } from "./service/check.js";
import type { DrainOptions } from "./service/drain.js";
import { startAgent } from "./service.js";
import { formatCheck } from "./text.js";

const EXAMPLES = `
Examples:
  quorate pooler --check                      check the PgBouncer configuration
  quorate pooler                              run with the defaults for Debian's PgBouncer
  quorate pooler --databases cluster.ini      point these database entries at the leader, keeping their options
  quorate pooler --reads shop_ro=shop         route database shop_ro to database shop on the standbys
  quorate pooler --drain 30s                  wait until PgBouncer can be stopped, for example in a preStop hook
  quorate pooler --target-config new.yaml     follow a quorate migrate cutover to this cluster

Run one agent next to each PgBouncer, as the same user. Before a leader change, the agent lets open transactions finish
and pauses all clients; it then resumes them on the new leader. quorate config pgbouncer prints a pgbouncer.ini with the
settings that this needs.

With TLS, configure the certificate from \`quorate tls init --pooler\`, which cannot send administrative requests.
On SIGTERM or Ctrl-C, the agent resumes the clients and exits.

--drain runs in addition to the agent, and waits at least 5 s. After the duration, it closes the remaining clients
between their transactions, which takes at most another 20 s. Stop PgBouncer afterwards: databases may stay paused.
Use SIGINT, because after SIGTERM, PgBouncer 1.23 and later wait for the agent to disconnect.`;

/** The interval at which the configuration and certificates are reloaded. */
const RELOAD_INTERVAL_MS = 3_000;
const DURATIONS = "60s, 1500ms or 2m";

export interface PoolerSettings {
  readonly console: { readonly directory: string; readonly port: number };
  readonly file: string;
  readonly holdMs: number;
  readonly databases: string | undefined;
  readonly pinned: readonly string[];
  readonly from: { readonly host: string; readonly port: number } | undefined;
}

/** The agent needs neither the check nor the drain, so they are imported lazily. */
const ADAPTERS = {
  check: async (options: CheckOptions) => (await import("./service/check.js")).checkPgBouncer(options),
  drain: async (options: DrainOptions) => (await import("./service/drain.js")).drainPgBouncer(options),
  start: startAgent,
};

/** Tests substitute their own. */
export type PoolerParts = typeof ADAPTERS;

interface PoolerOptions extends CommonOptions {
  readonly check?: true;
  readonly drain?: string;
  readonly console: string;
  readonly port: string;
  readonly file: string;
  readonly hold: string;
  readonly name: string;
  readonly reads?: readonly string[];
  readonly databases?: string;
  readonly pinned?: readonly string[];
  readonly targetConfig?: string;
  readonly from?: string;
}

export function registerPooler({ check, drain, start } = ADAPTERS) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("pooler")
      .description("run the PgBouncer agent, which pauses clients during a switchover or failover")
      .option("--check", "check PgBouncer's settings, databases, roles and TLS, and exit")
      .addOption(
        new Option("--drain <duration>", "wait this long for PgBouncer's clients to disconnect, and exit").conflicts(
          "check",
        ),
      )
      .option("--console <directory>", "directory of PgBouncer's Unix socket", "/var/run/postgresql")
      .option("--port <port>", "PgBouncer port", "6432")
      .option(
        "--file <file>",
        "write the leader's address to this file, which pgbouncer.ini must include",
        "/etc/pgbouncer/quorate.ini",
      )
      .option("--hold <duration>", "time that clients wait for a leader before they receive errors", "60s")
      .option("--databases <file>", "read database entries from this file, and point them at the leader")
      .option("--pinned <name...>", "do not report these databases, which intentionally point at one node")
      .option("--reads <name=database...>", "route these databases to the standbys")
      .option("--target-config <file>", "configuration of the target cluster of quorate migrate")
      .option("--from <host:port>", "address of the standalone PostgreSQL server that is the source of quorate migrate")
      .addOption(
        new Option("--name <name>", "name of this pooler in quorate status").default(hostname(), "the host name"),
      )
      .addHelpText("after", EXAMPLES);
    addCommonOptions(command, "node whose certificate to use").action(async (options: PoolerOptions) => {
      if (options.check === true) return runCheck(context, options, check);
      if (options.drain !== undefined) return runDrain(context, options, drain);
      return runAgent(context, options, start);
    });
  };
}

async function runAgent(context: CliContext, options: PoolerOptions, start: PoolerParts["start"]): Promise<void> {
  const settings = parseSettings(options);
  const first = await PoolerCluster.load(context, options.config, settings.file, options.node);
  const target =
    options.targetConfig === undefined
      ? undefined
      : await PoolerCluster.load(context, options.targetConfig, settings.file);
  const clusters = target === undefined ? [first] : [first, target];
  const serverCertificate = new ServerCertificateFile(context.env.STATE_DIRECTORY, stderrLines(context));
  await serverCertificate.update(first.tls());
  const agent = start({
    ...settings,
    config: first.config,
    name: options.name,
    reads: parseReadDatabases(options),
    tls: first.tls,
    certificateFindings: () => clusters.flatMap((cluster) => cluster.certificateFindings()),
    targetCluster: target && { config: target.config, tls: target.tls },
  });
  for (const { renewer } of clusters) renewer.start();
  let isRunning = true;
  const reload = async () => {
    await Promise.all([first.reload(), target?.reload()]);
    await serverCertificate.update(first.tls());
    if (isRunning) agent.setClusters(first.config, target?.config);
  };
  const reloading = new Periodic(reload, { intervalMs: RELOAD_INTERVAL_MS, keepAlive: true }).start();
  const signal = await new Promise<NodeJS.Signals>((done) => {
    for (const each of ["SIGTERM", "SIGINT", "SIGHUP"] as const) process.once(each, () => done(each));
  });
  isRunning = false;
  void reloading.stop();
  for (const { renewer } of clusters) renewer.stop();
  await agent.close();
  context.exitWith(signal === "SIGINT" ? EXIT.interrupted : EXIT.done);
}

async function runDrain(context: CliContext, options: PoolerOptions, drain: PoolerParts["drain"]): Promise<void> {
  const settings = parseSettings(options);
  const drainMs = requireDuration("--drain", options.drain ?? "", DURATIONS);
  const report = stderrLines(context);
  const { remaining, unfinished } = await drain({ ...settings, drainMs, report }).catch(consoleErrorHandler(settings));
  if (unfinished.length > 0)
    report(`warning: the clients of these databases did not finish in time: ${unfinished.join(", ")}`);
  const json = { schema: "quorate.pooler_drain/1", remaining, unfinished };
  printResult(context, options, json, () => "PgBouncer can be stopped");
}

async function runCheck(context: CliContext, options: PoolerOptions, check: PoolerParts["check"]): Promise<void> {
  const settings = parseSettings(options);
  const clusters = await clustersToCheck(context, options);
  const { version, findings, fixed } = await check({ ...settings, clusters }).catch(consoleErrorHandler(settings));
  const ok = !findings.some(({ kind }) => kind === "wrong");
  context.exitWith(ok ? EXIT.done : EXIT.configuration);
  printResult(context, options, { schema: "quorate.pooler_check/1", version, ok, findings, fixed }, formatCheck);
}

/** The check needs no certificate, and also runs on a host without a configuration. */
async function clustersToCheck(context: CliContext, { config, targetConfig }: PoolerOptions): Promise<ClusterConfig[]> {
  if (missingConfigMessage(config, context) !== null) return [];
  const files = targetConfig === undefined ? [config] : [config, targetConfig];
  return Promise.all(files.map((file) => requireConfig(context, { config: file, secrets: "skip" })));
}

function parseSettings(options: PoolerOptions): PoolerSettings {
  const { console: socketDir, port, file, hold, pinned = [] } = options;
  const holdMs = requireDuration("--hold", hold, DURATIONS);
  if (!/^[1-9]\d{0,4}$/.test(port)) throw invalidOption("--port", port, "a port number such as 6432");
  const databases = options.databases === undefined ? undefined : resolve(options.databases);
  if (databases === resolve(file))
    throw new CommandFailed(
      EXIT.usage,
      "conflicting_arguments",
      "--databases and --file name the same file, which the agent would overwrite",
    );
  const console = { directory: resolve(socketDir), port: Number(port) };
  return { console, file: resolve(file), holdMs, databases, pinned, from: parseSourceAddress(options) };
}

function parseSourceAddress({
  from,
  targetConfig,
}: PoolerOptions): { readonly host: string; readonly port: number } | undefined {
  if (from === undefined) return undefined;
  if (targetConfig !== undefined)
    throw new CommandFailed(
      EXIT.usage,
      "conflicting_arguments",
      "--from and --target-config cannot be used together: the source is either a standalone server or a Quorate " +
        "cluster",
    );
  // Validate strictly, because the value is written to PgBouncer's configuration unescaped.
  const [, host = "", port = "5432"] = /^([a-z0-9._-]+|\[[0-9a-f:.]+\])(?::([1-9]\d{0,4}))?$/i.exec(from) ?? [];
  if (host === "" || Number(port) > 65_535) throw invalidOption("--from", from, "HOST:PORT, such as 10.0.0.9:5432");
  return { host: host.replace(/^\[|\]$/g, ""), port: Number(port) };
}

function parseReadDatabases({ reads = [] }: PoolerOptions) {
  return reads.map((text) => {
    const [name = "", database = "", ...more] = text.split("=");
    if (name === "" || database === "" || more.length > 0)
      throw invalidOption("--reads", text, "NAME=DATABASE, such as shop_ro=shop");
    if (/['\p{Cc}]/u.test(name) || /\p{Cc}/u.test(database))
      throw new CommandFailed(
        EXIT.usage,
        "unsupported_name",
        `invalid --reads ${text}: the name cannot be represented in PgBouncer's configuration`,
      );
    return { name, database };
  });
}

/**
 * Explains a failed console connection. If PgBouncer listens on an unexpected socket, the usual cause is a second
 * [pgbouncer] section, which resets the first.
 */
function consoleErrorHandler({ console: { directory, port } }: PoolerSettings) {
  const socket = join(directory, `.s.PGSQL.${port}`);
  return (error: NodeJS.ErrnoException): never => {
    // The text comes from the driver, for a connection that PgBouncer has closed.
    const isAbsent = /ENOENT|ECONNREFUSED|ECONNRESET|Connection terminated|not queryable/.test(
      `${error.code} ${error.message}`,
    );
    throw new CommandFailed(
      EXIT.failed,
      isAbsent ? "pgbouncer_unreachable" : "pgbouncer_login_failed",
      isAbsent
        ? withHint(
            `could not connect to PgBouncer at ${socket}`,
            "start PgBouncer, or specify its socket with --console and --port. If it is running, check its " +
              "configuration for a second [pgbouncer] section, which overrides the first",
            "open",
          )
        : withHint(
            `could not log in to the PgBouncer admin console at ${socket}: ${error.message}`,
            "run this command as PgBouncer's user, for example: " +
              `${inKubernetes() ? "kubectl exec POD -c agent" : "runuser -u postgres"} -- quorate pooler --check`,
            "open",
          ),
    );
  };
}
