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
  Progress,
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
import {
  checkedText,
  doneText,
  finishedText,
  isClose,
  progressText,
  standing,
  turnedText,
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
  export QUORATE_CONFIG=/etc/quorate/new.yaml    the new cluster; it is empty
  quorate move check postgresql://postgres@10.0.0.1,10.0.0.2/     what would stop the move; changes nothing
  quorate move start postgresql://postgres@10.0.0.1,10.0.0.2/     copies everything, while applications write
  quorate move status --wait                     until the new cluster is close behind
  quorate move verify                            compares all tables by checksum, while applications write
  quorate move switch                            under a second without writes, then the new cluster serves
  quorate move back                              returns, with all that was written since
  quorate move end                               forgets the old side, and the way back

The old side is any Postgres from 15 on: a cluster of Quorate, a single server or a managed one. Its password stands in
PGPASSWORD or ~/.pgpass. docs/upgrade-postgres.md leads from one major version to the next.

Exit codes: 0 done, 1 failed, 3 no sidecar answered, 4 refused: the message says why, and nothing is half done.`;

const WAIT_EVERY_MS = 1_000;
/** Postgres tries a copy that fails again for ever, every 5 s. */
const LASTING_ERRORS = 6;
/** A worker that cannot connect, or finds no room to run, counts no error. */
const NO_WORKER_MS = 60_000;

/** What main.ts hands in. */
export interface MoveParts extends VerifyParts {
  readonly check: (asked: CheckRequest) => Promise<CheckResult>;
  readonly start: (asked: StartRequest) => Promise<StartResult>;
  readonly cutover: (asked: CutoverRequest) => Promise<CutoverResult>;
  readonly finish: (serves: Endpoint, follows: Endpoint | null) => Promise<FinishResult>;
  readonly progressOf: (from: Endpoint, to: Endpoint) => Promise<Progress | null>;
  readonly verifyBeforeCutover: (request: VerifyRequest) => Promise<CutoverVerification>;
  readonly lastVerified: (target: Endpoint) => Promise<string | null>;
  readonly recordedSourceAddress: (to: Endpoint) => Promise<string | null>;
  /** Nodes of the new side that a move keeps from leading. */
  readonly excludedNodes: (side: Endpoint) => Promise<readonly string[]>;
  readonly recordExcludedNodes: (side: Endpoint, nodes: readonly string[]) => Promise<void>;
  readonly clearExcludedNodes: (side: Endpoint) => Promise<void>;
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
}

interface Sides {
  readonly config: ClusterConfig;
  readonly from: Endpoint;
  readonly to: Endpoint;
}

interface Asked {
  readonly context: CliContext;
  readonly parts: MoveParts;
  readonly options: MoveOptions;
  readonly address: string | undefined;
  readonly waits: Waits;
}

type Action = (asked: Asked) => Promise<void>;

/** Whatever the action prints as progress begins a new step. */
async function reportingWaits(command: string, asked: Omit<Asked, "waits">, action: Action): Promise<void> {
  const { context, parts } = asked;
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
      ...asked,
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
      .description("move everything to another cluster, or another major version, while applications write")
      .addHelpText("after", EXAMPLES);
    const add = (name: string, text: string, action: Action): Command => {
      const command = move.command(name).description(text);
      command.argument("[old]", "the address of the old side (default: that of move start)");
      return addCommonOptions(command, "the node whose certificate to use").action(
        async (address: string | undefined, _: unknown, self: Command) => {
          for (const [name_, value] of Object.entries(parts.environment))
            if (name_.startsWith("PG")) process.env[name_] = value;
          if (address !== undefined)
            warnOfPassword(context, "the address", address, "set PGPASSWORD, or write it into ~/.pgpass (mode 600)");
          const asked = { context, parts, options: self.opts<MoveOptions>(), address };
          await reportingWaits(`quorate move ${name}`, asked, action).catch((error: unknown) => {
            if (error instanceof parts.MigrationRefused)
              throw new CommandFailed(EXIT.refused, `refused: ${error.message}`);
            // A TypeError is of this program. Others are what Postgres, its programs or the network say.
            if (!(error instanceof Error) || error instanceof TypeError || error instanceof CommandFailed) throw error;
            throw new CommandFailed(EXIT.failed, `failed: ${error.message}; next: mend that, and repeat the command`);
          });
        },
      );
    };
    add("check", "say what would stop the move, and what would not come along", runCheck);
    add("start", "copy everything, and follow", runStart)
      .option("--resync", "drop the copy on the target and copy everything again")
      .addOption(new Option("--anew").implies({ resync: true }).hideHelp())
      .option("--convert", "give the databases the encoding and the locale of the new cluster");
    add("status", "show how far it is", runStatus).option("--wait", "until the new side is close behind");
    add("verify", "compare all tables by checksum at one consistent point", async (asked) =>
      runVerify(asked.context, asked.parts, await sidesOf(asked), asked.options.output === "json"),
    );
    const turns = [
      add("switch", "let the new side take over", runTurn("switch")),
      add("back", "let the old side take over again, with all that was written since", runTurn("back")).option(
        "--leave-definitions",
        "although definitions have changed on the new side: they do not go back",
      ),
    ];
    for (const turn of turns)
      turn
        .option("--deadline <duration>", "how long writes may wait before everything is taken back", "5s")
        .option("--no-verify", "do not compare the rows first (default: compare up to 1 GB of tables)")
        .option("--force", "end transactions behind quorate pooler that run for too long, instead of refusing");
    for (const command of move.commands.filter((each) => ["check", "start", "switch"].includes(each.name())))
      command.option(
        "--accept <finding>",
        "proceed despite a finding that offers this, given as CODE or CODE:OBJECT; repeatable",
        (value: string, before: readonly string[] = []) => [...before, value],
      );
    add("end", "forget the old side, and the way back", runFinish("end"));
    add("cancel", "stop the move, and put the old side back as it was", runFinish("cancel"));
  };
}

async function newSide(context: CliContext, options: MoveOptions): Promise<{ config: ClusterConfig; to: Endpoint }> {
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const uri = uriFor(await requireClusterUri(context, config, options.node), {
    database: "postgres",
    preferStandby: false,
  });
  const logins = async (): Promise<readonly Login[]> => [{ user: null, password: await passwordHere(context, config) }];
  return { config, to: { ...TARGET, uri, logins } };
}

function oldSide(uri: string): Endpoint {
  return { ...SOURCE, uri, logins: null };
}

async function sidesOf({ context, parts, options, address, waits }: Asked): Promise<Sides> {
  const { config, to } = await newSide(context, options);
  const uri = address ?? (await parts.recordedSourceAddress(to));
  if (uri !== null) waits.watch(oldSide(uri), to);
  if (uri !== null) return { config, to, from: oldSide(uri) };
  throw new CommandFailed(
    EXIT.refused,
    "no move concerns this cluster; next: quorate move start ADDRESS, with that of the old side",
  );
}

const binDirsOf = ({ nodes }: ClusterConfig) => nodes.flatMap(({ postgres }) => postgres.bin_dir ?? []);

async function roomsOf(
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
    throw new CommandFailed(EXIT.usage, "name the old side: quorate move check postgresql://postgres@10.0.0.1/");
  // People look months before there is a new cluster.
  const fresh = await newSide(context, options).catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    context.stderr.write(`looks at the old side alone, since the new one does not answer (${error.message})\n`);
    return null;
  });
  const say = (line: string) => writeLines(context.stderr, line);
  waits.watch(oldSide(address), ...(fresh === null ? [] : [fresh.to]));
  const binDirs = fresh === null ? [] : binDirsOf(fresh.config);
  const rooms = fresh === null ? [] : await roomsOf(context, fresh.config, options);
  const found = await parts.check({
    source: oldSide(address),
    target: fresh?.to ?? null,
    freeSpace: rooms,
    accepted: options.accept ?? [],
    binDirs,
    report: say,
  });
  const ok = !found.findings.some(({ kind }) => kind === "stop");
  context.exitWith(ok ? EXIT.done : EXIT.refused);
  if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_check/1", ok, ...found });
  else writeLines(context.stdout, checkedText(found));
};

const runStart: Action = async (asked) => {
  const { context, parts, options } = asked;
  const { config, from, to } = await sidesOf(asked);
  const say = (line: string) => writeLines(context.stderr, line);
  const cluster = { config, tls: await requireMaterialOf(context, config, options.node) };
  const keepLeader = () => keepOthers(asked, cluster, to);
  const [anew, convert] = [options.resync === true, options.convert === true];
  const started = await parts.start({
    source: from,
    target: to,
    resync: anew,
    convert,
    binDirs: binDirsOf(config),
    keepLeader,
    accepted: options.accept ?? [],
    report: say,
  });
  if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_start/1", ok: true, ...started });
  else writeLines(context.stdout, doneText(started));
};

const errorsIn = (progress: Progress | null) => progress?.databases.reduce((sum, { errors }) => sum + errors, 0) ?? 0;

const isOnItsWay = (progress: Progress) =>
  progress.phase === "copying" || (progress.serves !== null && !isClose(progress));

const runStatus: Action = async (asked) => {
  const { context, parts, options } = asked;
  const { from, to } = await sidesOf(asked);
  const startedMs = performance.now();
  let first: Progress | null = null;
  let flowedMs = startedMs;
  for (;;) {
    const progress = await parts.progressOf(from, to);
    first ??= progress;
    const stands = progress !== null && standing(progress).length > 0;
    if (!stands) flowedMs = performance.now();
    const fails = errorsIn(progress) - errorsIn(first) >= LASTING_ERRORS || performance.now() - flowedMs > NO_WORKER_MS;
    if (options.wait === true && progress?.broken === null && !fails && isOnItsWay(progress)) {
      writeLines(context.stderr, waitLine(progress, first, performance.now() - startedMs));
      await sleep(WAIT_EVERY_MS);
      continue;
    }
    context.exitWith(progress === null || progress.broken !== null || fails || stands ? EXIT.failed : EXIT.done);
    const verifiedAt = progress === null || progress.databases.length === 0 ? null : await parts.lastVerified(to);
    const move = progress === null ? null : { ...progress, verified_at: verifiedAt };
    if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_status/1", move });
    else writeLines(context.stdout, progressText(progress, verifiedAt));
    return;
  }
};

/** Only a side that follows may lose rows by a failover of its own. */
async function keepOthers({ context, parts }: Asked, cluster: Cluster, to: Endpoint): Promise<void> {
  const nodes = await successors(cluster);
  await parts.recordExcludedNodes(to, nodes);
  await letLead(context, cluster, nodes, false);
}

async function letOthers({ context, parts }: Asked, cluster: Cluster, to: Endpoint): Promise<void> {
  await letLead(context, cluster, await parts.excludedNodes(to), true);
  await parts.clearExcludedNodes(to);
}

const runTurn =
  (what: "switch" | "back"): Action =>
  async (asked) => {
    const { context, parts, options } = asked;
    const deadlineMs = parseDuration(options.deadline ?? "");
    if (deadlineMs === undefined || deadlineMs < 500)
      throw new CommandFailed(EXIT.usage, `--deadline ${options.deadline}: write 5s, or another time from 500ms on`);
    const { config, from, to } = await sidesOf(asked);
    const say = (line: string) => writeLines(context.stderr, line);
    const [leaves, enters] = what === "switch" ? [from, to] : [to, from];
    const wishes = {
      deadlineMs,
      force: options.force === true,
      accepted: options.accept ?? [],
      ignoreSchemaChanges: options.leaveDefinitions === true,
    };
    const cluster = { config, tls: await requireMaterialOf(context, config, options.node) };
    const settleLeaders = () =>
      (what === "back" ? keepOthers : letOthers)(asked, cluster, to).catch((error: unknown) => {
        context.exitWith(EXIT.failed);
        const why = error instanceof Error ? error.message : String(error);
        throw new Error(`the nodes of the new side could not be told which of them may lead: ${why}`);
      });
    const binDirs = binDirsOf(config);
    // Null: this command only completes a cutover that was already decided.
    let verification: CutoverVerification | null = null;
    const verify = async () => {
      verification =
        options.verify === false
          ? "disabled"
          : await withProgress(parts.stderr ?? context.stderr, (more) =>
              parts.verifyBeforeCutover({ from: leaves, to: enters, ...more }),
            );
    };
    const turned = await parts.cutover({
      from: leaves,
      to: enters,
      verify,
      binDirs,
      settleLeaders,
      report: say,
      ...wishes,
    });
    if (options.output === "json")
      writeJson(context.stdout, { schema: "quorate.move_turn/1", ok: true, ...turned, verification });
    else writeLines(context.stdout, turnedText(what, turned, verification));
  };

async function finishBoth(what: "end" | "cancel", asked: Asked, { config, from, to }: Sides): Promise<FinishResult> {
  const { context, parts, options } = asked;
  const cluster = { config, tls: await requireMaterialOf(context, config, options.node) };
  const kept = await parts.excludedNodes(to);
  const finished = await (what === "end" ? parts.finish(to, from) : parts.finish(from, to));
  // A new side that was not let go may still follow.
  if (what === "end" || finished.left === null) await letLead(context, cluster, kept, true);
  return finished;
}

/** The slots of the old side keep its log until its disk is full, so it must be possible to clear it without the new one. */
async function cancel(asked: Asked): Promise<FinishResult> {
  const { context, parts, options, address } = asked;
  const silent = await newSide(context, options)
    .then(({ to }) => parts.excludedNodes(to))
    .then(
      () => null,
      (error: unknown) => {
        if (error instanceof parts.MigrationRefused || error instanceof CommandFailed) return error;
        throw error;
      },
    );
  if (silent === null) return finishBoth("cancel", asked, await sidesOf(asked));
  writeLines(context.stderr, `the new side does not answer (${silent.message})`);
  if (address !== undefined) asked.waits.watch(oldSide(address));
  if (address !== undefined) return parts.finish(oldSide(address), null);
  throw new CommandFailed(
    EXIT.nobodyAnswered,
    "only the new side knows the old one; next, to clear the old side alone: quorate move cancel ADDRESS, with its address",
  );
}

const runFinish =
  (what: "end" | "cancel"): Action =>
  async (asked) => {
    const { context, options } = asked;
    const finished = await (what === "end" ? finishBoth(what, asked, await sidesOf(asked)) : cancel(asked));
    if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_end/1", ok: true, ...finished });
    else writeLines(context.stdout, finishedText(what, finished));
  };
