/** The commands of `quorate move`, except `verify`. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, writeLines } from "../../../admin/context.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import { requireClientTlsForNode } from "../../../admin/sidecars/certificates.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../admin/sidecars/status_query.js";
import { terminalPrompter } from "../../../cli/arguments/confirmation.js";
import type { CliContext } from "../../../cli/context.js";
import { writeJson } from "../../../cli/output/render.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { parseDuration } from "../../../config/units.js";
import { hasPostgres } from "../../../core/status/cluster_state.js";
import { errorMessage } from "../../../platform/errors.js";
import type { CheckRequest, CutoverVerification, Endpoint, FinishResult, PossibleLoss, Progress } from "../schema.js";
import {
  cutoverText,
  formatCheckResult,
  formatFinishResult,
  formatStartResult,
  hasLowLag,
  progressText,
  stalledDatabases,
  waitLine,
} from "../text.js";
import {
  type Action,
  type Endpoints,
  endpointsOf,
  type Invocation,
  type MigrationCommandOptions,
  sourceAt,
  targetOf,
} from "./invocation.js";
import { eligibleSuccessors, setLeaderEligibility } from "./leader_eligibility.js";
import { withProgress } from "./verify.js";

const POLL_INTERVAL_MS = 1_000;
/** PostgreSQL retries a failing worker every 5 s indefinitely, so `--wait` stops after this many new errors. */
const MAX_NEW_ERRORS = 6;
/**
 * A worker that cannot connect or gets no worker slot does not increment the error count, so a timeout is needed too.
 */
const NO_WORKER_MS = 60_000;

const binDirsOf = ({ nodes }: ClusterConfig) => nodes.flatMap(({ postgres }) => postgres.bin_dir ?? []);

async function freeSpaceOf(
  context: CliContext,
  config: ClusterConfig,
  options: MigrationCommandOptions,
): Promise<CheckRequest["freeSpace"]> {
  const status = mostCurrentStatus(
    await fetchAllStatuses(config, await requireClientTlsForNode(context, config, options.node)),
  );
  return (status?.nodes ?? [])
    .filter(hasPostgres)
    .flatMap(({ id: node, free_bytes: freeBytes }) => (freeBytes == null ? [] : [{ node, freeBytes }]));
}

export const runCheck: Action = async ({ context, parts, options, address, waits }) => {
  if (address === undefined)
    throw new CommandFailed(
      EXIT.usage,
      "missing_argument",
      "missing source connection string. Hint: quorate move check postgresql://postgres@10.0.0.1/",
    );
  // The source can be checked long before the target exists.
  const target = await targetOf(context, options).catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    context.stderr.write(`checking only the source, because the target is unreachable (${error.message})\n`);
    return null;
  });
  const report = (line: string) => writeLines(context.stderr, line);
  waits.watch(sourceAt(address), ...(target === null ? [] : [target.to]));
  const binDirs = target === null ? [] : binDirsOf(target.config);
  const freeSpace = target === null ? [] : await freeSpaceOf(context, target.config, options);
  const result = await parts.check({
    source: sourceAt(address),
    target: target?.to ?? null,
    freeSpace,
    accepted: options.accept ?? [],
    binDirs,
    report,
  });
  const ok = !result.findings.some(({ kind }) => kind === "stop");
  context.exitWith(ok ? EXIT.done : EXIT.refused);
  if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_check/1", ok, ...result });
  else writeLines(context.stdout, formatCheckResult(result));
};

export const runStart: Action = async (invocation) => {
  const { context, parts, options } = invocation;
  const { config, from, to } = await endpointsOf(invocation);
  const report = (line: string) => writeLines(context.stderr, line);
  const cluster = { config, tls: await requireClientTlsForNode(context, config, options.node) };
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
  else writeLines(context.stdout, formatStartResult(started));
};

const errorsIn = (progress: Progress | null) => progress?.databases.reduce((sum, { errors }) => sum + errors, 0) ?? 0;

const isCatchingUp = (progress: Progress) =>
  progress.phase === "copying" || (progress.serves !== null && !hasLowLag(progress));

export const runStatus: Action = async (invocation) => {
  const { context, parts, options } = invocation;
  const { from, to } = await endpointsOf(invocation);
  const startedMs = performance.now();
  let first: Progress | null = null;
  let lastActiveMs = startedMs;
  for (;;) {
    const progress = await parts.progressOf(from, to);
    first ??= progress;
    const stalled = progress !== null && stalledDatabases(progress).length > 0;
    if (!stalled) lastActiveMs = performance.now();
    const fails =
      errorsIn(progress) - errorsIn(first) >= MAX_NEW_ERRORS || performance.now() - lastActiveMs > NO_WORKER_MS;
    if (options.wait === true && progress?.broken === null && !fails && isCatchingUp(progress)) {
      writeLines(context.stderr, waitLine(progress, first, performance.now() - startedMs));
      await sleep(POLL_INTERVAL_MS);
      continue;
    }
    context.exitWith(progress === null || progress.broken !== null || fails || stalled ? EXIT.failed : EXIT.done);
    const verifiedAt = progress === null || progress.databases.length === 0 ? null : await parts.lastVerified(to);
    const migration = progress === null ? null : { ...progress, verified_at: verifiedAt };
    if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_status/1", move: migration });
    else writeLines(context.stdout, progressText(progress, verifiedAt));
    return;
  }
};

/** A failover of a subscriber could lose replicated rows, so only its current leader may lead. */
async function excludeOtherNodes({ context, parts }: Invocation, cluster: Cluster, to: Endpoint): Promise<void> {
  const nodes = await eligibleSuccessors(cluster);
  await parts.recordExcludedNodes(to, nodes);
  await setLeaderEligibility(context, cluster, nodes, false);
}

async function readmitNodes({ context, parts }: Invocation, cluster: Cluster, to: Endpoint): Promise<void> {
  await setLeaderEligibility(context, cluster, await parts.excludedNodes(to), true);
  await parts.clearExcludedNodes(to);
}

export const runSourceLost: Action = async (invocation) => {
  const { context, parts, options, waits } = invocation;
  const { config, from, to } = await endpointsOf(invocation);
  const cluster = { config, tls: await requireClientTlsForNode(context, config, options.node) };
  const losses = await parts.cutoverWithoutSource({
    source: from,
    target: to,
    force: options.force === true,
    confirm: async (possibleLosses) => {
      if (options.yes === true) return;
      // Progress lines would overwrite the prompt.
      waits.stop();
      await confirmSourceLost(context, possibleLosses);
    },
    settleLeaders: () => readmitNodes(invocation, cluster, to),
    report: (line) => writeLines(context.stderr, line),
  });
  if (options.output === "json")
    writeJson(context.stdout, { schema: "quorate.move_source_lost/1", ok: true, databases: losses });
  else
    writeLines(context.stdout, `${possibleLossText(losses)}\nthe target cluster is active. Hint: run quorate move end`);
};

export const runCutover =
  (what: "switch" | "back"): Action =>
  async (invocation) => {
    const { context, parts, options } = invocation;
    const deadlineMs = parseDuration(options.deadline ?? "");
    if (deadlineMs === undefined || deadlineMs < 500)
      throw new CommandFailed(
        EXIT.usage,
        "invalid_argument",
        `invalid --deadline ${options.deadline}: expected a duration of at least 500ms, such as 5s`,
      );
    const { config, from, to } = await endpointsOf(invocation);
    const report = (line: string) => writeLines(context.stderr, line);
    const [publisher, subscriber] = what === "switch" ? [from, to] : [to, from];
    const settings = {
      deadlineMs,
      force: options.force === true,
      accepted: options.accept ?? [],
      ignoreSchemaChanges: options.discardSchemaChanges === true,
    };
    const cluster = { config, tls: await requireClientTlsForNode(context, config, options.node) };
    const settleLeaders = () =>
      (what === "back" ? excludeOtherNodes : readmitNodes)(invocation, cluster, to).catch((error: unknown) => {
        context.exitWith(EXIT.failed);
        const reason = errorMessage(error);
        throw new Error(`could not change which nodes of the target cluster may be elected leader: ${reason}`);
      });
    const binDirs = binDirsOf(config);
    // Stays null if this command only completes a cutover that was already decided.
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
  const cluster = { config, tls: await requireClientTlsForNode(context, config, options.node) };
  const excluded = await parts.excludedNodes(to);
  const finished = await (what === "end" ? parts.finish(to, from) : parts.finish(from, to));
  // A target that could not be cleaned up may still subscribe.
  if (what === "end" || finished.left === null) await setLeaderEligibility(context, cluster, excluded, true);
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
    EXIT.unreachable,
    "target_unreachable",
    "could not cancel the migration: the address of the source is stored on the unreachable target. Hint: to " +
      "clean up only the source, run quorate move cancel ADDRESS",
  );
}

export const runFinish =
  (what: "end" | "cancel"): Action =>
  async (invocation) => {
    const { context, options } = invocation;
    const finished = await (what === "end"
      ? finishBoth(what, invocation, await endpointsOf(invocation))
      : cancel(invocation));
    if (options.output === "json") writeJson(context.stdout, { schema: "quorate.move_end/1", ok: true, ...finished });
    else writeLines(context.stdout, formatFinishResult(what, finished));
  };

function possibleLossLines(loss: PossibleLoss): readonly string[] {
  const { last_applied_lsn: lsn, last_applied_at: at, untraceable_sequences: sequences } = loss;
  const last = `LSN ${lsn} of the source, committed at ${at ?? "an unknown time"}`;
  return [
    lsn === null ? "all changes after the initial copy" : `all changes after ${last}`,
    ...loss.incomplete.map((problem) => `rows: ${problem}`),
    ...(sequences.length === 0
      ? []
      : [`the values of sequences that no integer column uses; set them with setval: ${sequences.join(", ")}`]),
    `changes of large objects since the last quorate move start or cutover (the target has ${loss.large_objects})`,
    ...loss.unrefreshed_views.map((view) => `the current rows of materialized view ${view}`),
  ];
}

export function possibleLossText(losses: readonly PossibleLoss[]): string {
  return [
    "the target cluster may be missing:",
    ...losses.flatMap((loss) => possibleLossLines(loss).map((line) => `  ${loss.database}: ${line}`)),
    "  databases, tables (with their rows), other schema changes, roles and passwords since the last quorate move start",
    "the source cluster is not fenced and would accept writes if it started again. Keep it stopped",
  ].join("\n");
}

export async function confirmSourceLost(context: CliContext, losses: readonly PossibleLoss[]): Promise<void> {
  const answerer = terminalPrompter();
  writeLines(context.stderr, possibleLossText(losses));
  if (!answerer.isTty)
    throw new CommandFailed(
      EXIT.usage,
      "confirmation_required",
      "nothing was changed: to confirm without a terminal, add --yes",
    );
  if (!(await answerer.confirm("Cut over to the target cluster without these changes?")))
    throw new CommandFailed(EXIT.refused, "not_confirmed", "nothing was changed");
}
