import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { type Command, Option } from "commander";
import { CONFIG_OPTION_HELP } from "../../admin_client/configuration/lookup.js";
import { clientUri, requireClusterUri } from "../../admin_client/connection/client_uri.js";
import { localReplicationPassword, localSuperuserPassword } from "../../admin_client/connection/passwords.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { LOGIN_VARIABLES, restoreClientSettings, warnAboutPassword } from "../../cli/arguments/client_login.js";
import { requireConfig } from "../../cli/arguments/options.js";
import type { CliContext, RegisterCommand } from "../../cli/context.js";
import { processTerminal, type StopReason, type Terminal } from "../../cli/output/terminal.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { FEED_ROLE, feedPassword } from "../../postgres/roles/feed_role.js";
import type { Login, Logins } from "../../postgres/session/login.js";
import type { Feed, FeedFailure, FeedOptions } from "./api.js";
import { beginLine, ChangeLines, commitLine, FeedOutput, type FeedStdout, kindOfOutput } from "./command/output.js";
import { CLEAR_LINE, FeedReport, serveMetrics } from "./text.js";

const EXAMPLES = `
Examples:
  quorate feed shop --snapshot > shop.jsonl       print all existing rows, then every change
  quorate feed shop >> shop.jsonl                 resume from the last acknowledged transaction
  quorate feed shop --ack stdin                   the consumer writes the LSN of each processed transaction to stdin
  quorate feed shop --uri postgresql://cdc@10.0.0.1,10.0.0.2,10.0.0.3/shop
                                                  without a configuration; uses PGPASSWORD or ~/.pgpass

Requires the parameter wal_level = logical, and a publication:
  create publication shop for table orders, customers;

Exit codes: 0 stopped by SIGTERM or by the consumer, 1 failure, 3 no sidecar responded, 5 cannot resume without a gap
(restart with --snapshot), 130 interrupted.`;

interface FeedCommandOptions {
  readonly config: string;
  readonly user?: string;
  readonly database: string;
  readonly uri?: string;
  readonly slot?: string;
  readonly snapshot?: boolean;
  readonly now?: boolean;
  readonly after?: string;
  readonly ack?: "written" | "stdin";
  readonly metrics?: string;
}

/** The process resources that `quorate feed` needs in addition to the context. */
export interface FeedProcess {
  readonly stdin: Readable;
  readonly stdout: FeedStdout;
  readonly terminal: Terminal;
  /** Shows progress, if it is a terminal and stdout is not. */
  readonly stderr: Writable & { readonly isTTY?: boolean };
  /** Makes the process exit when the command ends, even if a stalled consumer has not read all output. */
  readonly abandonReader: () => void;
}

/** Tests substitute the streams and the terminal. */
export function registerFeed(given: Pick<FeedProcess, "abandonReader"> & Partial<FeedProcess>): RegisterCommand {
  const { stdin, stdout, stderr } = process;
  const feedProcess = { stdin, stdout, stderr, terminal: processTerminal(), ...given };
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("feed")
      .description("stream a publication as JSON lines across failovers (change data capture, CDC)")
      .argument("<publication...>", "publications to stream")
      .option("-c, --config <file>", CONFIG_OPTION_HELP)
      .option("-U, --user <name>", "database user name; needs the REPLICATION attribute (default: quorate_feed)")
      .option("-d, --database <name>", "database name", "postgres")
      .addOption(
        new Option(
          "--uri <address>",
          "use this connection string, as printed by quorate uri, instead of reading the configuration",
        ).conflicts(["user", "database"]),
      )
      .option("--slot <name>", "consumer name, under which PostgreSQL stores the position (default: the publication)")
      .addOption(
        new Option("--snapshot", "restart the stream with a snapshot of all tables").conflicts(["now", "after"]),
      )
      .addOption(
        new Option("--now", "restart the stream at the current position, without a snapshot").conflicts("after"),
      )
      .option("--after <lsn>", "skip all transactions up to and including this LSN")
      .addOption(
        new Option(
          "--ack <mode>",
          "acknowledge transactions once they are written, or when their LSN arrives on stdin",
        ).choices(["written", "stdin"]),
      )
      .option("--metrics <port>", "serve Prometheus metrics, including consumer lag, at /metrics on this port")
      .addHelpText("after", EXAMPLES);
    command.action(async (publication: readonly string[], options: FeedCommandOptions) => {
      const { uri, logins } = await resolveConnection(context, options);
      const start: FeedOptions["start"] =
        options.snapshot === true ? "snapshot" : options.now === true ? "now" : "resume";
      const { after } = options;
      const baseOptions = { uri, publication, start, slot: options.slot ?? publication.join("_") };
      const feedOptions = after === undefined ? baseOptions : { ...baseOptions, after };
      const settings = { ack: ackMode(feedProcess, options), metrics: options.metrics ?? null, logins };
      const reason = await streamChanges(context, feedProcess, settings, feedOptions).catch(throwCommandError);
      context.exitWith(reason === "SIGINT" ? EXIT.interrupted : EXIT.done);
    });
  };
}

interface Connection {
  readonly uri: string;
  /** Null if the user specified the role or its password. */
  readonly logins: Logins | null;
}

async function resolveConnection(context: CliContext, options: FeedCommandOptions): Promise<Connection> {
  restoreClientSettings(context, options.uri === undefined ? LOGIN_VARIABLES : /^PG/);
  if (options.uri !== undefined) {
    warnAboutPassword(context, "--uri", options.uri, "set PGPASSWORD, or use ~/.pgpass (mode 600)");
    return { uri: options.uri, logins: null };
  }
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const { user, database } = options;
  const client = { database, preferStandby: false, ...(user === undefined ? {} : { user }) };
  const uri = clientUri(await requireClusterUri(context, config, undefined), client);
  const useLocalLogins = user === undefined && process.env.PGPASSWORD === undefined;
  return { uri, logins: useLocalLogins ? () => localLogins(context, config) : null };
}

/** Falls back to the superuser if an older leader has not created the CDC role, or `postgres.hba` rejects it. */
async function localLogins(context: CliContext, config: ClusterConfig): Promise<readonly Login[]> {
  const replicationPassword = await localReplicationPassword(context, config);
  const superuser = { user: null, password: await localSuperuserPassword(context, config) };
  if (replicationPassword === null) return [superuser];
  return [{ user: FEED_ROLE, password: feedPassword({ replicationPassword }) }, superuser];
}

/** A consumer that crashes loses the output that it has read but not processed, so a pipe requires an explicit mode. */
function ackMode({ stdout }: FeedProcess, { ack }: FeedCommandOptions): "written" | "stdin" {
  if (ack !== undefined) return ack;
  if (kindOfOutput(stdout) !== "program") return "written";
  throw new CommandFailed(
    EXIT.usage,
    "ack_mode_required",
    "--ack is required when the output goes to another process",
    {
      hint:
        "use --ack stdin if the consumer replies with the LSN of each processed transaction, or --ack written " +
        "if it may lose unprocessed changes when it exits",
    },
  );
}

interface StreamSettings {
  readonly ack: "written" | "stdin";
  readonly metrics: string | null;
  readonly logins: Logins | null;
}

async function streamChanges(
  context: CliContext,
  { stdin, stdout, stderr, terminal, abandonReader }: FeedProcess,
  { ack, metrics, logins }: StreamSettings,
  options: FeedOptions,
): Promise<StopReason | "read"> {
  const { RunningFeed } = await import("./service/running_feed.js");
  const stop = new AbortController();
  const { signal } = stop;
  let reason: StopReason | "read" | null = null;
  let failure: unknown = null;
  const showsProgress = stderr.isTTY === true && !terminal.isTty;
  const printNotice = (text: string) => {
    if (showsProgress) stderr.write(CLEAR_LINE);
    context.stderr.write(`${text}\n`);
  };
  const source = new RunningFeed({ ...options, signal, onNote: printNotice }, logins);
  const failed = (error: unknown) => {
    failure ??= error;
    stop.abort();
  };
  const written = (lsn: string) => (ack === "written" ? source.ack(lsn) : undefined);
  const output = new FeedOutput({ stdout, written, failed, signal });
  const end = (stopReason: StopReason | "read") => {
    reason ??= stopReason;
    // Acknowledge the written output first, so that it is not delivered again.
    void output.end().finally(() => stop.abort());
  };
  const report = new FeedReport(source, options.slot);
  const server = metrics === null ? null : await serveMetrics(context, report, metrics);
  const stopListening = terminal.onStop(end);
  const ackReader = ack === "stdin" ? acknowledge(source, stdin, () => end("read"), failed) : null;
  const stopDrawing = showsProgress ? report.draw((text) => void stderr.write(text)) : null;
  try {
    await writeChanges({ source, output, report, signal, shouldStop: () => reason !== null }).catch(
      (error: unknown) => {
        // Stopping interrupts the current transaction, which is delivered again later.
        if (!signal.aborted) throw error;
      },
    );
    if (failure !== null) throw failure;
    return reason ?? "read";
  } finally {
    stopDrawing?.();
    stopListening();
    ackReader?.close();
    server?.close();
    server?.closeAllConnections();
    if (stdout.writableLength > 0 && !(await output.end())) abandonReader();
  }
}

interface WriteChangesOptions {
  readonly source: Feed;
  readonly output: FeedOutput;
  readonly report: FeedReport;
  readonly signal: AbortSignal;
  /** Whether to stop after the current transaction. */
  readonly shouldStop: () => boolean;
}

async function writeChanges({ source, output, report, signal, shouldStop }: WriteChangesOptions): Promise<void> {
  const lines = new ChangeLines();
  for await (const transaction of source) {
    let full = output.write(beginLine(transaction));
    if (full !== null) await full;
    for await (const change of transaction.changes) {
      full = output.write(lines.of(change));
      report.changes += 1;
      if (full !== null) await full;
      // This transaction is delivered again from its beginning.
      if (signal.aborted) return;
    }
    full = output.commit(commitLine(transaction), transaction.lsn);
    report.transactions += 1;
    if (full !== null) await full;
    if (!shouldStop()) continue;
    await output.end();
    break;
  }
}

/** Reads acknowledgements from stdin. Each line is an LSN, and covers that transaction and all earlier ones. */
function acknowledge(source: Feed, stdin: Readable, ended: () => void, failed: (error: unknown) => void) {
  const lines = createInterface({ input: stdin });
  lines.on("line", (line) => {
    try {
      if (line.trim() !== "") source.ack(line.trim());
    } catch {
      failed(
        new CommandFailed(
          EXIT.failed,
          "invalid_ack",
          `invalid acknowledgement ${JSON.stringify(line)} on stdin: expected an LSN`,
        ),
      );
    }
  });
  lines.once("close", ended);
  return lines;
}

function throwCommandError(error: unknown): never {
  if (!(error instanceof Error && error.name === "FeedError")) throw error;
  throw new CommandFailed(
    (error as FeedFailure).code === "place_lost" ? EXIT.positionLost : EXIT.failed,
    (error as FeedFailure).code,
    error.message,
  );
}
