import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { type Command, Option } from "commander";
import { noConfig } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { parseDuration } from "../../config/units.js";
import type { TlsMaterial } from "../../tls/material.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  quorate pooler --check                      names what PgBouncer's configuration lacks
  quorate pooler                              beside a PgBouncer of Debian, as its user
  quorate pooler --databases cluster.ini      these database lines follow the leader, with their options
  quorate pooler --reads shop_ro=shop         the database shop_ro leads to shop on the followers
  quorate pooler --target-config new.yaml           goes along when quorate move brings the databases there

It runs beside each PgBouncer, as the same user. Before the leader changes, it lets running transactions end and holds all
clients; then it leads them to the next leader. It needs these lines in pgbouncer.ini, below the headings that are there:

  [databases]
  %include /etc/pgbouncer/quorate.ini
  [pgbouncer]
  pool_mode = transaction
  server_check_delay = 0
  server_login_retry = 0.1
  query_wait_timeout = 60

With TLS the configuration names the certificate of \`quorate tls init --pooler\`, which gives no order.
SIGTERM and Ctrl-C let the clients go on, and end it.`;

/** How often the configuration and the certificates are read again. */
const READ_EVERY_MS = 60_000;
const CERTIFICATE = "This command needs the certificate that `quorate tls init --pooler` makes, readable by its user.";

export interface PoolerAsked {
  readonly console: { readonly folder: string; readonly port: number };
  readonly file: string;
  readonly holdMs: number;
  readonly databases: string | undefined;
  readonly pinned: readonly string[];
  readonly from: { readonly host: string; readonly port: number } | undefined;
}

export interface Finding {
  readonly kind: "wrong" | "better";
  readonly code: string;
  readonly what: string;
  readonly next: string;
}

export interface Checked {
  readonly version: string;
  readonly findings: readonly Finding[];
  /** The databases whose address the agent does not control. */
  readonly fixed: readonly { readonly name: string; readonly host: string; readonly port: number }[];
}

/** What main.ts hands in. */
export interface PoolerParts {
  readonly check: (asked: PoolerAsked & { readonly clusters: readonly ClusterConfig[] }) => Promise<Checked>;
  readonly start: (
    asked: PoolerAsked & {
      readonly config: ClusterConfig;
      readonly name: string;
      readonly reads: readonly { readonly name: string; readonly database: string }[];
      readonly tls: () => TlsMaterial | null;
      readonly also: { readonly config: ClusterConfig; readonly tls: () => TlsMaterial | null } | undefined;
    },
  ) => {
    close(): Promise<void>;
    /** The configurations have changed. */
    know(config: ClusterConfig, also?: ClusterConfig): void;
  };
}

interface PoolerOptions extends CommonOptions {
  readonly check?: true;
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

interface Found {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
}

interface AllFound extends Found {
  /** Undefined: databases move nowhere. */
  readonly also: Found | undefined;
}

export function registerPooler({ check, start }: PoolerParts) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("pooler")
      .description("hold the clients of a PgBouncer while the leader changes, so that they see no error")
      .option("--check", "check PgBouncer's settings, databases and roles, and exit")
      .option("--console <folder>", "the folder of PgBouncer's Unix socket", "/var/run/postgresql")
      .option("--port <port>", "the port of PgBouncer", "6432")
      .option(
        "--file <file>",
        "tells PgBouncer where the leader is; its configuration includes it",
        "/etc/pgbouncer/quorate.ini",
      )
      .option("--hold <duration>", "how long clients wait for a leader before they get errors", "60s")
      .option("--databases <file>", "read database lines from this file, and point them at the leader")
      .option("--pinned <name...>", "do not report these databases, which point at one node on purpose")
      .option("--reads <name=database...>", "databases that lead to the followers")
      .option("--target-config <file>", "the configuration of the cluster to which quorate move brings the databases")
      .addOption(new Option("--also <file>").hideHelp())
      .option("--from <host:port>", "the single Postgres whose databases quorate move brings to the cluster")
      .addOption(new Option("--name <name>", "how status calls this pooler").default(hostname(), "the host name"))
      .addHelpText("after", EXAMPLES);
    command.on("option:also", (file: string) => command.setOptionValue("targetConfig", file));
    addCommonOptions(command, "the node whose certificate to use").action(async (_: unknown, self: Command) => {
      const options = self.opts<PoolerOptions>();
      const asked = read(options);
      if (options.check === true) {
        const clusters = await clustersToCheck(context, options);
        return report(context, options, await check({ ...asked, clusters }).catch(unreached(asked)));
      }
      let found = await find(context, options);
      const { config, also } = found;
      const agent = start({
        ...asked,
        config,
        name: options.name,
        reads: readsOf(options),
        tls: () => found.tls,
        also: also && { config: also.config, tls: () => found.also?.tls ?? null },
      });
      const readAgain = async () => {
        found = await find({ ...context, stderr: { write: () => undefined } }, options);
        agent.know(found.config, found.also?.config);
      };
      // A file that is just being replaced is read the next time.
      const again = setInterval(() => {
        readAgain().catch((error: Error) => context.stderr.write(`${error.message}\n`));
      }, READ_EVERY_MS);
      const signal = await new Promise<NodeJS.Signals>((done) => {
        for (const each of ["SIGTERM", "SIGINT", "SIGHUP"] as const) process.once(each, () => done(each));
      });
      clearInterval(again);
      await agent.close();
      context.exitWith(signal === "SIGINT" ? EXIT.interrupted : EXIT.done);
    });
  };
}

async function find(context: CliContext, { config, node, targetConfig }: PoolerOptions): Promise<AllFound> {
  const first = await findOne(context, config, node);
  return { ...first, also: targetConfig === undefined ? undefined : await findOne(context, targetConfig, undefined) };
}

/** The check needs no certificate, and also runs on a host without a configuration. */
async function clustersToCheck(context: CliContext, { config, targetConfig }: PoolerOptions): Promise<ClusterConfig[]> {
  if (noConfig(config, context) !== null) return [];
  const files = targetConfig === undefined ? [config] : [config, targetConfig];
  return Promise.all(files.map((file) => requireConfig(context, { config: file, secrets: "skip" })));
}

async function findOne(context: CliContext, file: string, node: string | undefined): Promise<Found> {
  const config = await requireConfig(context, { config: file, secrets: "skip" });
  return { config, tls: await requireMaterial(context, config, node, CERTIFICATE) };
}

function read(options: PoolerOptions): PoolerAsked {
  const { console: folder, port, file, hold, pinned = [] } = options;
  const holdMs = parseDuration(hold);
  if (holdMs === undefined)
    throw new CommandFailed(EXIT.usage, "invalid_argument", `--hold ${hold}: write 60s, 1500ms or 2m`);
  if (!/^[1-9]\d{0,4}$/.test(port))
    throw new CommandFailed(EXIT.usage, "invalid_argument", `--port ${port}: write a port, such as 6432`);
  const databases = options.databases === undefined ? undefined : resolve(options.databases);
  if (databases === resolve(file))
    throw new CommandFailed(
      EXIT.usage,
      "conflicting_arguments",
      "--databases and --file name the same file, which the agent would overwrite",
    );
  const console = { folder: resolve(folder), port: Number(port) };
  return { console, file: resolve(file), holdMs, databases, pinned, from: singleOf(options) };
}

function singleOf({ from, targetConfig }: PoolerOptions): { readonly host: string; readonly port: number } | undefined {
  if (from === undefined) return undefined;
  if (targetConfig !== undefined)
    throw new CommandFailed(
      EXIT.usage,
      "conflicting_arguments",
      "--from and --target-config: the databases come from a single Postgres, or from a cluster",
    );
  // It goes into PgBouncer's configuration as it is.
  const [, host = "", port = "5432"] = /^([a-z0-9._-]+|\[[0-9a-f:.]+\])(?::([1-9]\d{0,4}))?$/i.exec(from) ?? [];
  if (host === "" || Number(port) > 65_535)
    throw new CommandFailed(EXIT.usage, "invalid_argument", `--from ${from}: write HOST:PORT, such as 10.0.0.9:5432`);
  return { host: host.replace(/^\[|\]$/g, ""), port: Number(port) };
}

function readsOf({ reads = [] }: PoolerOptions) {
  return reads.map((text) => {
    const [name = "", database = "", ...more] = text.split("=");
    if (name === "" || database === "" || more.length > 0)
      throw new CommandFailed(
        EXIT.usage,
        "invalid_argument",
        `--reads ${text}: write NAME=DATABASE, such as shop_ro=shop`,
      );
    if (/['\p{Cc}]/u.test(name) || /\p{Cc}/u.test(database))
      throw new CommandFailed(
        EXIT.usage,
        "unsupported_name",
        `--reads ${text}: PgBouncer's configuration cannot express this name`,
      );
    return { name, database };
  });
}

/** A PgBouncer that runs elsewhere than its configuration seems to say has mostly lost its settings to a second section. */
function unreached({ console: { folder, port } }: PoolerAsked) {
  const socket = join(folder, `.s.PGSQL.${port}`);
  return (error: NodeJS.ErrnoException): never => {
    const isAbsent = error.code === "ENOENT" || error.code === "ECONNREFUSED";
    throw new CommandFailed(
      EXIT.failed,
      isAbsent ? "pgbouncer_unreachable" : "pgbouncer_login_failed",
      isAbsent
        ? `no PgBouncer listens at ${socket}; next: start it, or name its socket by --console and --port. If it runs, look for a second [pgbouncer] in its configuration, which voids the first`
        : `PgBouncer at ${socket} does not let this user into its console: ${error.message}; next: run this command as the user of PgBouncer, such as: runuser -u postgres -- quorate pooler --check`,
    );
  };
}

function report(context: CliContext, { output }: PoolerOptions, { version, findings, fixed }: Checked): void {
  const wrong = findings.filter(({ kind }) => kind === "wrong");
  context.exitWith(wrong.length === 0 ? EXIT.done : EXIT.configuration);
  if (output === "json")
    return writeJson(context.stdout, {
      schema: "quorate.pooler_check/1",
      version,
      ok: wrong.length === 0,
      findings,
      fixed,
    });
  const lines = findings.map(
    ({ kind, what, next }) => `${kind === "wrong" ? "wrong" : "better"}: ${what}\n  next: ${next}`,
  );
  const names = fixed.map(({ name, host, port }) => `${name} (${host}:${port})`);
  const others = names.length === 0 ? [] : [`databases with a fixed address: ${names.join(", ")}`];
  const verdict =
    wrong.length === 0
      ? `PgBouncer ${version} can hold its clients while the leader changes`
      : `PgBouncer ${version} is not set up: clients see errors when the leader changes`;
  writeLines(context.stdout, [verdict, ...lines, ...others].join("\n"));
}
