import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { type Command, Option } from "commander";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { parseDuration } from "../../config/duration.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import type { Login } from "../../feed/login.js";
import type {
  CheckRequest,
  CheckResult,
  CutoverRequest,
  CutoverResult,
  CutoverVerification,
  Endpoint,
  FinishResult,
  PossibleLoss,
  Progress,
  SourceLostRequest,
  StartRequest,
  StartResult,
  VerifyRequest,
} from "../../migration/api.js";
import { SOURCE, TARGET } from "../../migration/api.js";
import { ask, best } from "../answers.js";
import { requireMaterialOf } from "../certificates.js";
import { requireClusterUri, uriFor } from "../client_uri.js";
import { type CliContext, CommandFailed, type Output, type RegisterCommand } from "../context.js";
import { EXIT } from "../exit_codes.js";
import { confirmSourceLost, possibleLossText } from "../migration_source_lost.js";
import {
  checkedText,
  cutoverText,
  finishedText,
  isClose,
  progressText,
  stalledDatabases,
  startedText,
  waitLine,
} from "../migration_text.js";
import { runVerify, type VerifyParts, withProgress } from "../migration_verify.js";
import { letLead, successors } from "../one_leader.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../options.js";
import { warnOfPassword } from "../password_in_arguments.js";
import { writeJson, writeLines } from "../render.js";
import type { Cluster } from "../rules_order.js";
import { passwordHere } from "../superuser_password.js";

const EXAMPLES = `
Examples:
  export QUORATE_CONFIG=/etc/quorate/new.yaml    the target cluster, which is empty
  quorate move check postgresql://postgres@10.0.0.1,10.0.0.2/     preflight checks; changes nothing
  quorate move start postgresql://postgres@10.0.0.1,10.0.0.2/     copies everything while applications write
  quorate move status --wait                     waits until the copy is complete and replication lag is low
  quorate move verify                            compares all tables by checksum while applications write
  quorate move switch                            cutover: writes pause briefly, then the target serves
  quorate move back                              rollback, with everything written since the cutover
  quorate move end                               ends the migration and reverse replication

The source is any PostgreSQL 15 or later: a Quorate cluster, a single server or a managed service. Its password comes from
PGPASSWORD or ~/.pgpass. docs/upgrade-postgres.md describes a major version upgrade.

Exit codes: 0 done, 1 failed (verify: not passed), 3 no sidecar answered, 4 refused, with nothing left half done.`;

const WAIT_EVERY_MS = 1_000;
/** PostgreSQL retries a failing worker every 5 s, for ever. */
const LASTING_ERRORS = 6;
/** A worker that cannot connect, or gets no worker slot, counts no error. */
const NO_WORKER_MS = 60_000;

/** What main.ts hands in. */
export interface MoveParts extends VerifyParts {
  readonly check: (request: CheckRequest) => Promise<CheckResult>;
  readonly start: (request: StartRequest) => Promise<StartResult>;
  readonly cutover: (request: CutoverRequest) => Promise<CutoverResult>;
  readonly cutoverWithoutSource: (request: SourceLostRequest) => Promise<readonly PossibleLoss[]>;
  readonly finish: (serving: Endpoint, subscriber: Endpoint | null) => Promise<FinishResult>;
  readonly progressOf: (from: Endpoint, to: Endpoint) => Promise<Progress | null>;
  readonly verifyBeforeCutover: (request: VerifyRequest) => Promise<CutoverVerification>;
  readonly lastVerified: (target: Endpoint) => Promise<string | null>;
  readonly recordedSourceAddress: (to: Endpoint) => Promise<string | null>;
  /** Nodes of the target that may not become leader while it subscribes. */
  readonly excludedNodes: (target: Endpoint) => Promise<readonly string[]>;
  readonly recordExcludedNodes: (target: Endpoint, nodes: readonly string[]) => Promise<void>;
  readonly clearExcludedNodes: (target: Endpoint) => Promise<void>;
  readonly WaitReporter: new (report: (line: string) => void, step: string) => Waits;
  readonly MigrationRefused: new (...reason: never[]) => Error;
  /** The user's own variables: PGPASSWORD and the like. */
  readonly environment: NodeJS.ProcessEnv;
}

/** Reports what a command waits for while it prints nothing. */
interface Waits {
  watch(...endpoints: readonly Endpoint[]): void;
  beginStep(line: string): void;
  stop(): void;
}

interface MoveOptions extends CommonOptions {
  readonly accept?: readonly string[];
  readonly resync?: boolean;
  readonly verify?: boolean;
  readonly convert?: boolean;
  readonly leaveDefinitions?: boolean;
  readonly wait?: boolean;
  readonly deadline?: string;
  readonly force?: boolean;
  readonly sourceLost?: boolean;
  readonly yes?: boolean;
}

interface Endpoints {
  readonly config: ClusterConfig;
  readonly from: Endpoint;
  readonly to: Endpoint;
}

interface Invocation {
  readonly context: CliContext;
  readonly parts: MoveParts;
  readonly options: MoveOptions;
  readonly address: string | undefined;
  readonly waits: Waits;
}

type Action = (invocation: Invocation) => Promise<void>;

/** Whatever the action prints as progress begins a new step. */
async function reportingWaits(command: string, invocation: Omit<Invocation, "waits">, action: Action): Promise<void> {
  const { context, parts } = invocation;
  const waits = new parts.WaitReporter((line) => writeLines(context.stderr, line), command);
  const observed = <T extends Output>(output: T): T =>
    Object.assign(Object.create(output), {
      write: (text: string) => {
        waits.beginStep(stripVTControlCharacters(text).trim());
        return output.write(text);
      },
    });
  try {
    await action({
      ...invocation,
      waits,
      context: { ...context, stderr: observed(context.stderr) },
      parts: { ...parts, stderr: observed(parts.stderr ?? context.stderr) },
    });
  } finally {
    waits.stop();
  }
}

export function registerMove(parts: MoveParts): RegisterCommand {
  return (program, context) => {
    const move = program
      .command("move")
      .description("migrate all databases online to another cluster or major version")
      .addHelpText("after", EXAMPLES);
    const add = (name: string, text: string, action: Action): Command => {
      const command = move.command(name).description(text);
      command.argument("[source]", "the address of the source (default: the one given to move start)");
      return addCommonOptions(command, "the node whose certificate to use").action(
        async (address: string | undefined, _: unknown, self: Command) => {
          for (const [name_, value] of Object.entries(parts.environment))
            if (name_.startsWith("PG")) process.env[name_] = value;
          if (address !== undefined)
            warnOfPassword(context, "the address", address, "set PGPASSWORD, or write it into ~/.pgpass (mode 600)");
          const invocation = { context, parts, options: self.opts<MoveOptions>(), address };
          await reportingWaits(`quorate move ${name}`, invocation, action).catch((error: unknown) => {
            if (error instanceof parts.MigrationRefused)
              throw new CommandFailed(EXIT.refused, `refused: ${error.message}`);
            // A TypeError is a bug. Other errors come from PostgreSQL, its client programs or the network.
            if (!(error instanceof Error) || error instanceof TypeError || error instanceof CommandFailed) throw error;
            throw new CommandFailed(
              EXIT.failed,
              `failed: ${error.message}; next: fix the cause and repeat the command`,
            );
          });
        },
      );
    };
    add("check", "report what would stop the migration, and what would not be migrated", runCheck);
    add("start", "copy roles, schemas and rows, and keep replicating", runStart)
      .option("--resync", "drop the copy on the target and copy everything again")
      .addOption(new Option("--anew").implies({ resync: true }).hideHelp())
      .option("--convert", "convert the databases to the encoding and locale of the target");
    add("status", "show copy progress, replication lag and errors", runStatus).option(
      "--wait",
      "wait until the copy is complete and replication lag is low",
    );
    add("verify", "compare all tables by checksum at one consistent point", async (invocation) =>
      runVerify(
        invocation.context,
        invocation.parts,
        await endpointsOf(invocation),
        invocation.options.output === "json",
      ),
    );
    const cutovers = [
      add("switch", "cut over to the target", (invocation) =>
        (invocation.options.sourceLost === true ? runSourceLost : runCutover("switch"))(invocation),
      )
        .option(
          "--source-lost",
          "open the target although the source is lost for good; with --force, even an incomplete copy",
        )
        .option("-y, --yes", "confirm --source-lost without a prompt"),
      add("back", "roll back to the source, with everything written since the cutover", runCutover("back")).option(
        "--leave-definitions",
        "roll back despite schema changes on the target, which the source does not get",
      ),
    ];
    for (const cutover of cutovers)
      cutover
        .option("--deadline <duration>", "cancel the cutover if writes are blocked for longer than this", "5s")
        .option("--no-verify", "do not compare the rows first (default: compare up to 1 GB of tables)")
        .option("--force", "terminate long transactions behind quorate pooler, instead of refusing");
    for (const command of move.commands.filter((each) => ["check", "start", "switch"].includes(each.name())))
      command.option(
        "--accept <finding>",
        "proceed despite a finding that offers this, given as CODE or CODE:OBJECT; repeatable",
        (value: string, before: readonly string[] = []) => [...before, value],
      );
    add("end", "end the migration after the cutover; no rollback is possible afterwards", runFinish("end"));
    add("cancel", "cancel the migration and restore the settings of the source", runFinish("cancel"));
  };
}

async function targetOf(context: CliContext, options: MoveOptions): Promise<{ config: ClusterConfig; to: Endpoint }> {
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const uri = uriFor(await requireClusterUri(context, config, options.node), {
    database: "postgres",
    preferStandby: false,
  });
  const logins = async (): Promise<readonly Login[]> => [{ user: null, password: await passwordHere(context, config) }];
  return { config, to: { ...TARGET, uri, logins } };
}

function sourceAt(uri: string): Endpoint {
  return { ...SOURCE, uri, logins: null };
}

async function endpointsOf({ context, parts, options, address, waits }: Invocation): Promise<Endpoints> {
  const { config, to } = await targetOf(context, options);
  const uri = address ?? (await parts.recordedSourceAddress(to));
  if (uri !== null) waits.watch(to, ...(options.sourceLost === true ? [] : [sourceAt(uri)]));
  if (uri !== null) return { config, to, from: sourceAt(uri) };
  throw new CommandFailed(
    EXIT.refused,
    "no migration is in progress; next: quorate move start ADDRESS, with the address of the source",
  );
}

const binDirsOf = ({ nodes }: ClusterConfig) => nodes.flatMap(({ postgres }) => postgres.bin_dir ?? []);

async function freeSpaceOf(
  context: CliContext,
  config: ClusterConfig,
  options: MoveOptions,
): Promise<CheckRequest["freeSpace"]> {
  const status = best(await ask(config, await requireMaterialOf(context, config, options.node)));
  return (status?.nodes ?? [])
    .filter(hasPostgres)
    .flatMap(({ id: node, free_bytes: freeBytes }) => (freeBytes == null ? [] : [{ node, freeBytes }]));
}

const runCheck: Action = async ({ context, parts, options, address, waits }) => {
  if (address === undefined)
    throw new CommandFailed(
      EXIT.usage,
      "the address of the source is missing: quorate move check postgresql://postgres@10.0.0.1/",
    );
  // The check is useful months before the target exists.
  const target = await targetOf(context, options).catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    context.stderr.write(`checking only the source, because the target is unreachable (${error.message})\n`);
    return null;
  });
  const report = (line: string) => writeLines(context.stderr, line);
  waits.watch(sourceAt(address), ...(target === null ? [] : [target.to]));
  const binDirs = target === null ? [] : binDirsOf(target.config);
  const freeSpace = target === null ? [] : await freeSpaceOf(context, target.config, options);
  const found = await parts.check({
    source: sourceAt(address),
    target: target?.to ?? null,
    freeSpace,
    accepted: options.accept ?? [],
    binDirs,
    report,
  });
  const ok = !found.findings.some(({ kind }) => kind === "stop");
  context.exitWith(ok ? EXIT.done : EXIT.refused);
  if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_check/1", ok, ...found });
  else writeLines(context.stdout, checkedText(found));
};

const runStart: Action = async (invocation) => {
  const { context, parts, options } = invocation;
  const { config, from, to } = await endpointsOf(invocation);
  const report = (line: string) => writeLines(context.stderr, line);
  const cluster = { config, tls: await requireMaterialOf(context, config, options.node) };
  const keepLeader = () => excludeOtherNodes(invocation, cluster, to);
  const started = await parts.start({
    source: from,
    target: to,
    resync: options.resync === true,
    convert: options.convert === true,
    binDirs: binDirsOf(config),
    keepLeader,
    accepted: options.accept ?? [],
    report,
  });
  if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_start/1", ok: true, ...started });
  else writeLines(context.stdout, startedText(started));
};

const errorsIn = (progress: Progress | null) => progress?.databases.reduce((sum, { errors }) => sum + errors, 0) ?? 0;

const isCatchingUp = (progress: Progress) =>
  progress.phase === "copying" || (progress.serves !== null && !isClose(progress));

const runStatus: Action = async (invocation) => {
  const { context, parts, options } = invocation;
  const { from, to } = await endpointsOf(invocation);
  const startedMs = performance.now();
  let first: Progress | null = null;
  let flowedMs = startedMs;
  for (;;) {
    const progress = await parts.progressOf(from, to);
    first ??= progress;
    const stalled = progress !== null && stalledDatabases(progress).length > 0;
    if (!stalled) flowedMs = performance.now();
    const fails = errorsIn(progress) - errorsIn(first) >= LASTING_ERRORS || performance.now() - flowedMs > NO_WORKER_MS;
    if (options.wait === true && progress?.broken === null && !fails && isCatchingUp(progress)) {
      writeLines(context.stderr, waitLine(progress, first, performance.now() - startedMs));
      await sleep(WAIT_EVERY_MS);
      continue;
    }
    context.exitWith(progress === null || progress.broken !== null || fails || stalled ? EXIT.failed : EXIT.done);
    const verifiedAt = progress === null || progress.databases.length === 0 ? null : await parts.lastVerified(to);
    const move = progress === null ? null : { ...progress, verified_at: verifiedAt };
    if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_status/1", move });
    else writeLines(context.stdout, progressText(progress, verifiedAt));
    return;
  }
};

/** A failover of a subscriber could lose replicated rows, so only its current leader may lead. */
async function excludeOtherNodes({ context, parts }: Invocation, cluster: Cluster, to: Endpoint): Promise<void> {
  const nodes = await successors(cluster);
  await parts.recordExcludedNodes(to, nodes);
  await letLead(context, cluster, nodes, false);
}

async function readmitNodes({ context, parts }: Invocation, cluster: Cluster, to: Endpoint): Promise<void> {
  await letLead(context, cluster, await parts.excludedNodes(to), true);
  await parts.clearExcludedNodes(to);
}

const runSourceLost: Action = async (invocation) => {
  const { context, parts, options, waits } = invocation;
  const { config, from, to } = await endpointsOf(invocation);
  const cluster = { config, tls: await requireMaterialOf(context, config, options.node) };
  const losses = await parts.cutoverWithoutSource({
    source: from,
    target: to,
    force: options.force === true,
    confirm: async (found) => {
      if (options.yes === true) return;
      // Progress lines would overwrite the prompt.
      waits.stop();
      await confirmSourceLost(context, found);
    },
    settleLeaders: () => readmitNodes(invocation, cluster, to),
    report: (line) => writeLines(context.stderr, line),
  });
  if (options.output === "json")
    writeJson(context.stdout, { schema: "quorate.move_source_lost/1", ok: true, databases: losses });
  else writeLines(context.stdout, `${possibleLossText(losses)}\nthe target cluster serves; next: quorate move end`);
};

const runCutover =
  (what: "switch" | "back"): Action =>
  async (invocation) => {
    const { context, parts, options } = invocation;
    const deadlineMs = parseDuration(options.deadline ?? "");
    if (deadlineMs === undefined || deadlineMs < 500)
      throw new CommandFailed(
        EXIT.usage,
        `--deadline ${options.deadline}: expected a duration of at least 500ms, such as 5s`,
      );
    const { config, from, to } = await endpointsOf(invocation);
    const report = (line: string) => writeLines(context.stderr, line);
    const [publisher, subscriber] = what === "switch" ? [from, to] : [to, from];
    const settings = {
      deadlineMs,
      force: options.force === true,
      accepted: options.accept ?? [],
      ignoreSchemaChanges: options.leaveDefinitions === true,
    };
    const cluster = { config, tls: await requireMaterialOf(context, config, options.node) };
    const settleLeaders = () =>
      (what === "back" ? excludeOtherNodes : readmitNodes)(invocation, cluster, to).catch((error: unknown) => {
        context.exitWith(EXIT.failed);
        const why = error instanceof Error ? error.message : String(error);
        throw new Error(`could not change which nodes of the target cluster may lead: ${why}`);
      });
    const binDirs = binDirsOf(config);
    // Null: this command only completes a cutover that was already decided.
    let verification: CutoverVerification | null = null;
    const verify = async () => {
      verification =
        options.verify === false
          ? "disabled"
          : await withProgress(parts.stderr ?? context.stderr, (more) =>
              parts.verifyBeforeCutover({ from: publisher, to: subscriber, ...more }),
            );
    };
    const result = await parts.cutover({
      from: publisher,
      to: subscriber,
      verify,
      binDirs,
      settleLeaders,
      report,
      ...settings,
    });
    if (options.output === "json")
      writeJson(context.stdout, { schema: "quorate.move_turn/1", ok: true, ...result, verification });
    else writeLines(context.stdout, cutoverText(what, result, verification));
  };

async function finishBoth(
  what: "end" | "cancel",
  invocation: Invocation,
  { config, from, to }: Endpoints,
): Promise<FinishResult> {
  const { context, parts, options } = invocation;
  const cluster = { config, tls: await requireMaterialOf(context, config, options.node) };
  const excluded = await parts.excludedNodes(to);
  const finished = await (what === "end" ? parts.finish(to, from) : parts.finish(from, to));
  // A target that could not be cleaned up may still subscribe.
  if (what === "end" || finished.left === null) await letLead(context, cluster, excluded, true);
  return finished;
}

/** The slots on the source retain WAL until its disk is full, so cancelling must work without the target. */
async function cancel(invocation: Invocation): Promise<FinishResult> {
  const { context, parts, options, address } = invocation;
  const unreachable = await targetOf(context, options)
    .then(({ to }) => parts.excludedNodes(to))
    .then(
      () => null,
      (error: unknown) => {
        if (error instanceof parts.MigrationRefused || error instanceof CommandFailed) return error;
        throw error;
      },
    );
  if (unreachable === null) return finishBoth("cancel", invocation, await endpointsOf(invocation));
  writeLines(context.stderr, `the target cluster is unreachable (${unreachable.message})`);
  if (address !== undefined) invocation.waits.watch(sourceAt(address));
  if (address !== undefined) return parts.finish(sourceAt(address), null);
  throw new CommandFailed(
    EXIT.nobodyAnswered,
    "the address of the source is stored on the target; next, to clean up only the source: quorate move cancel ADDRESS",
  );
}

const runFinish =
  (what: "end" | "cancel"): Action =>
  async (invocation) => {
    const { context, options } = invocation;
    const finished = await (what === "end"
      ? finishBoth(what, invocation, await endpointsOf(invocation))
      : cancel(invocation));
    if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_end/1", ok: true, ...finished });
    else writeLines(context.stdout, finishedText(what, finished));
  };
