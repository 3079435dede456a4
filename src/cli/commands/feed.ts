import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { type Command, Option } from "commander";
import { WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { requireClusterUri, uriFor } from "../../admin/connection/client_uri.js";
import { passwordHere, replicationPasswordHere } from "../../admin/connection/passwords.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import type { Feed, FeedFailure, FeedOptions } from "../../feed/api.js";
import type { Login, Logins } from "../../feed/login.js";
import { requireConfig, warnOfPassword } from "../arguments/options.js";
import type { CliContext, RegisterCommand } from "../context.js";
import { beginLine, ChangeLines, commitLine, FeedOutput, type FeedStdout, kindOfOutput } from "../output/cdc_output.js";
import { ANEW, FeedReport, serveMetrics } from "../output/cdc_report.js";
import type { StopReason, Terminal } from "../output/terminal.js";

const EXAMPLES = `
Examples:
  quorate feed shop --snapshot > shop.jsonl       the rows of all tables, then every change
  quorate feed shop >> shop.jsonl                 goes on where it stopped
  quorate feed shop --ack stdin                   a program reads, and answers with the lsn of what it has handled
  quorate feed shop --uri postgresql://cdc@10.0.0.1,10.0.0.2,10.0.0.3/shop
                                                  without a configuration; the password in PGPASSWORD or ~/.pgpass

First: create publication shop for table orders, customers;   and wal_level: logical in postgres.settings
Exit codes: 0 ended by SIGTERM or by its reader, 1 failed, 3 no sidecar answered, 5 it cannot go on without a gap and has to
begin anew (--snapshot), 130 by Ctrl-C.`;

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

/** What a feed uses of its process beside the context. */
export interface FeedProcess {
  readonly stdin: Readable;
  readonly stdout: FeedStdout;
  readonly terminal: Terminal;
  /** Where progress is drawn, if it is a terminal and the lines go elsewhere. */
  readonly stderr: Writable & { readonly isTTY?: boolean };
  /** Ends the process with its command, although a reader that hangs has not taken all lines. */
  readonly leaveReader: () => void;
  /** The user's own variables: PGPASSWORD and the like. */
  readonly environment: NodeJS.ProcessEnv;
  /** The role that the leader makes for feeds. */
  readonly roleOf: (credentials: { readonly replicationPassword: string }) => Login;
}

export function registerFeed(own: FeedProcess): RegisterCommand {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("feed")
      .description("print every durable change of a publication as a line of JSON, across failovers")
      .argument("<publication...>", "what to follow")
      .option("-c, --config <file>", WHICH_CONFIG)
      .option("-U, --user <name>", "the role that logs in, with the attribute REPLICATION (default: quorate_feed)")
      .option("-d, --database <name>", "the database", "postgres")
      .addOption(
        new Option("--uri <address>", "all nodes, as quorate uri prints them; then no configuration is read").conflicts(
          ["user", "database"],
        ),
      )
      .option(
        "--slot <name>",
        "the name of this consumer: Postgres keeps its place under it (default: the publication)",
      )
      .addOption(new Option("--snapshot", "begin anew, with the rows of all tables").conflicts(["now", "after"]))
      .addOption(new Option("--now", "begin anew, with what is committed from now on").conflicts("after"))
      .option("--after <lsn>", "leave out all up to this transaction")
      .addOption(
        new Option("--ack <how>", "what never has to come again: what is written, or what stdin names").choices([
          "written",
          "stdin",
        ]),
      )
      .option("--metrics <port>", "answer Prometheus on /metrics of this port: how far this consumer is behind")
      .addHelpText("after", EXAMPLES);
    command.action(async (publication: readonly string[], _: unknown, self: Command) => {
      const options = self.opts<FeedCommandOptions>();
      const { uri, logins } = await addressFor(context, own, options);
      const start: FeedOptions["start"] =
        options.snapshot === true ? "snapshot" : options.now === true ? "now" : "resume";
      const { after } = options;
      const given = { uri, publication, start, slot: options.slot ?? publication.join("_") };
      const wanted = after === undefined ? given : { ...given, after };
      const how = { ack: ackOf(own, options), metrics: options.metrics ?? null, logins };
      const reason = await print(context, own, how, wanted).catch(explained);
      context.exitWith(reason === "SIGINT" ? EXIT.interrupted : EXIT.done);
    });
  };
}

interface Way {
  readonly uri: string;
  /** Null: the user has named the role, or has its password. */
  readonly logins: Logins | null;
}

/** The library `pg` reads the password and the rest from the environment, which `main.ts` has cleaned. */
async function addressFor(context: CliContext, own: FeedProcess, options: FeedCommandOptions): Promise<Way> {
  for (const [name, value] of Object.entries(own.environment)) if (name.startsWith("PG")) process.env[name] = value;
  if (options.uri !== undefined) {
    warnOfPassword(context, "--uri", options.uri, "set PGPASSWORD, or write it into ~/.pgpass (mode 600)");
    return { uri: options.uri, logins: null };
  }
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const { user, database } = options;
  const client = { database, preferStandby: false, ...(user === undefined ? {} : { user }) };
  const uri = uriFor(await requireClusterUri(context, config, undefined), client);
  const ownLogin = user === undefined && process.env.PGPASSWORD === undefined;
  return { uri, logins: ownLogin ? () => loginsHere(context, config, own) : null };
}

/** The superuser stands in for a role that an older leader has not made, or that the lines of `postgres.hba` keep out. */
async function loginsHere(
  context: CliContext,
  config: ClusterConfig,
  { roleOf }: FeedProcess,
): Promise<readonly Login[]> {
  const replicationPassword = await replicationPasswordHere(context, config);
  const superuser = { user: null, password: await passwordHere(context, config) };
  return replicationPassword === null ? [superuser] : [roleOf({ replicationPassword }), superuser];
}

/** What a program has read and not handled is lost with it, so the user has to say whether that matters. */
function ackOf({ stdout }: FeedProcess, { ack }: FeedCommandOptions): "written" | "stdin" {
  if (ack !== undefined) return ack;
  if (kindOfOutput(stdout) !== "program") return "written";
  throw new CommandFailed(
    EXIT.usage,
    "ack_mode_required",
    "a program reads this feed: say --ack stdin if it answers with the lsn of each transaction that it has handled, or --ack written if it may lose what it has read and not handled when it ends",
  );
}

interface How {
  readonly ack: "written" | "stdin";
  readonly metrics: string | null;
  readonly logins: Logins | null;
}

async function print(
  context: CliContext,
  { stdin, stdout, stderr, terminal, leaveReader }: FeedProcess,
  { ack, metrics, logins }: How,
  options: FeedOptions,
): Promise<StopReason | "read"> {
  const { RunningFeed } = await import("../../feed/running_feed.js");
  const stop = new AbortController();
  const { signal } = stop;
  let reason: StopReason | "read" | null = null;
  let failure: unknown = null;
  const draws = stderr.isTTY === true && !terminal.isTty;
  const note = (text: string) => {
    if (draws) stderr.write(ANEW);
    context.stderr.write(`${text}\n`);
  };
  const source = new RunningFeed({ ...options, signal, onNote: note }, logins);
  const failed = (error: unknown) => {
    failure ??= error;
    stop.abort();
  };
  const written = (lsn: string) => (ack === "written" ? source.ack(lsn) : undefined);
  const output = new FeedOutput({ stdout, written, failed, signal });
  const end = (why: StopReason | "read") => {
    reason ??= why;
    // What is written is acknowledged first, so that it does not come again.
    void output.end().finally(() => stop.abort());
  };
  const report = new FeedReport(source, options.slot);
  const server = metrics === null ? null : await serveMetrics(context, report, metrics);
  const stopListening = terminal.onStop(end);
  const answers = ack === "stdin" ? acknowledge(source, stdin, () => end("read"), failed) : null;
  const stopDrawing = draws ? report.draw((text) => void stderr.write(text)) : null;
  try {
    await copy({ source, output, report, signal, ends: () => reason !== null }).catch((error: unknown) => {
      // A transaction that is being read when the feed ends is cut off, and comes again.
      if (!signal.aborted) throw error;
    });
    if (failure !== null) throw failure;
    return reason ?? "read";
  } finally {
    stopDrawing?.();
    stopListening();
    answers?.close();
    server?.close();
    server?.closeAllConnections();
    if (stdout.writableLength > 0 && !(await output.end())) leaveReader();
  }
}

interface Copy {
  readonly source: Feed;
  readonly output: FeedOutput;
  readonly report: FeedReport;
  readonly signal: AbortSignal;
  /** Whether to end behind the present transaction. */
  readonly ends: () => boolean;
}

async function copy({ source, output, report, signal, ends }: Copy): Promise<void> {
  const lines = new ChangeLines();
  for await (const transaction of source) {
    let full = output.write(beginLine(transaction));
    if (full !== null) await full;
    for await (const change of transaction.changes) {
      full = output.write(lines.of(change));
      report.changes += 1;
      if (full !== null) await full;
      // The rest of this transaction comes again, with its beginning.
      if (signal.aborted) return;
    }
    full = output.commit(commitLine(transaction), transaction.lsn);
    report.transactions += 1;
    if (full !== null) await full;
    if (!ends()) continue;
    await output.end();
    break;
  }
}

/** Each line is the `lsn` of a transaction that the reader has handled, with all before it. */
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
          `the reader acknowledged ${JSON.stringify(line)}, which is no lsn`,
        ),
      );
    }
  });
  lines.once("close", ended);
  return lines;
}

function explained(error: unknown): never {
  if (!(error instanceof Error && error.name === "FeedError")) throw error;
  const text = error.message.replace(
    "with a copy of the tables (snapshot), or without one (now)",
    "with --snapshot, or with --now",
  );
  throw new CommandFailed(
    (error as FeedFailure).code === "place_lost" ? EXIT.placeLost : EXIT.failed,
    (error as FeedFailure).code,
    text,
  );
}
