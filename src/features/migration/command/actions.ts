/** The commands of `quorate migrate`, except `verify`. */

import { setTimeout as sleep } from "node:timers/promises";
import { requireConfirmation } from "../../../admin_client/confirmation.js";
import { type Cluster, stderrLines, writeLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { requireClientTlsForNode } from "../../../admin_client/sidecars/certificates.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../admin_client/sidecars/status_query.js";
import { invalidOption } from "../../../cli/arguments/values.js";
import type { CliContext } from "../../../cli/context.js";
import { printResult } from "../../../cli/output/render.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { parseDuration } from "../../../config/units.js";
import { withHint } from "../../../core/failure.js";
import { hasPostgres } from "../../../core/status/cluster_state.js";
import { errorMessage } from "../../../platform/errors.js";
import type { CheckRequest, CutoverVerification, Endpoint, FinishResult, Progress } from "../schema.js";
import { MigrationRefused } from "../service/error.js";
import { migration } from "../service.js";
import {
  cutoverText,
  formatCheckResult,
  formatFinishResult,
  formatStartResult,
  hasLowLag,
  possibleLossText,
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

export const runCheck: Action = async ({ context, options, address, waits }) => {
  if (address === undefined)
    throw new CommandFailed(EXIT.usage, "missing_argument", "missing source connection string", {
      hint: "quorate migrate check postgresql://postgres@10.0.0.1/",
      layout: "open",
    });
  // The source can be checked long before the target exists.
  const target = await targetOf(context, options).catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    context.stderr.write(`checking only the source, because the target is unreachable (${error.message})\n`);
    return null;
  });
  const report = stderrLines(context);
  waits.watch(sourceAt(address), ...(target === null ? [] : [target.to]));
  const binDirs = target === null ? [] : binDirsOf(target.config);
  const freeSpace = target === null ? [] : await freeSpaceOf(context, target.config, options);
  const result = await migration.check({
    source: sourceAt(address),
    target: target?.to ?? null,
    freeSpace,
    accepted: options.accept ?? [],
    binDirs,
    report,
  });
  const ok = !result.findings.some(({ kind }) => kind === "stop");
  context.exitWith(ok ? EXIT.done : EXIT.refused);
  const json = { schema: "quorate.move_check/1", ok, ...result };
  printResult(context, options, json, () => formatCheckResult(result));
};

export const runStart: Action = async (invocation) => {
  const { context, options } = invocation;
  const { config, from, to } = await endpointsOf(invocation);
  const report = stderrLines(context);
  const cluster = { config, tls: await requireClientTlsForNode(context, config, options.node) };
  const keepLeader = () => excludeOtherNodes(invocation, cluster, to);
  const started = await migration.start({
    source: from,
    target: to,
    resync: options.resync === true,
    convert: options.convert === true,
    binDirs: binDirsOf(config),
    keepLeader,
    accepted: options.accept ?? [],
    report,
  });
  printResult(context, options, { schema: "quorate.move_start/1", ok: true, ...started }, formatStartResult);
};

const errorsIn = (progress: Progress | null) => progress?.databases.reduce((sum, { errors }) => sum + errors, 0) ?? 0;

const progressJson = ({ brokenHint, ...progress }: Progress) =>
  progress.broken === null ? progress : { ...progress, broken: withHint(progress.broken, brokenHint, "open") };

const isCatchingUp = (progress: Progress) =>
  progress.phase === "copying" || (progress.serves !== null && !hasLowLag(progress));

export const runStatus: Action = async (invocation) => {
  const { context, options } = invocation;
  const { from, to } = await endpointsOf(invocation);
  const startedMs = performance.now();
  let first: Progress | null = null;
  let lastActiveMs = startedMs;
  for (;;) {
    const progress = await migration.progressOf(from, to);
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
    const verifiedAt = progress === null || progress.databases.length === 0 ? null : await migration.lastVerified(to);
    const move = progress === null ? null : { ...progressJson(progress), verified_at: verifiedAt };
    const json = { schema: "quorate.move_status/1", move };
    printResult(context, options, json, () => progressText(progress, verifiedAt));
    return;
  }
};

/** A failover of a subscriber could lose replicated rows, so only its current leader may lead. */
async function excludeOtherNodes({ context }: Invocation, cluster: Cluster, to: Endpoint): Promise<void> {
  const nodes = await eligibleSuccessors(cluster);
  await migration.recordExcludedNodes(to, nodes);
  await setLeaderEligibility(context, cluster, nodes, false);
}

async function readmitNodes({ context }: Invocation, cluster: Cluster, to: Endpoint): Promise<void> {
  await setLeaderEligibility(context, cluster, await migration.excludedNodes(to), true);
  await migration.clearExcludedNodes(to);
}

export const runSourceLost: Action = async (invocation) => {
  const { context, options, waits } = invocation;
  const { config, from, to } = await endpointsOf(invocation);
  const cluster = { config, tls: await requireClientTlsForNode(context, config, options.node) };
  const losses = await migration.cutoverWithoutSource({
    source: from,
    target: to,
    force: options.force === true,
    confirm: async (possibleLosses) => {
      if (options.yes === true) return;
      // Progress lines would overwrite the prompt.
      waits.stop();
      writeLines(context.stderr, possibleLossText(possibleLosses));
      await requireConfirmation(context, options, {
        question: "Cut over to the target cluster without these changes?",
        ifDeclined: "nothing was changed",
        ifNoTerminal: "nothing was changed: to confirm without a terminal, add --yes",
      });
    },
    settleLeaders: () => readmitNodes(invocation, cluster, to),
    report: stderrLines(context),
  });
  const json = { schema: "quorate.move_source_lost/1", ok: true, databases: losses };
  const text = withHint(`${possibleLossText(losses)}\nthe target cluster is active`, "run quorate migrate end", "open");
  printResult(context, options, json, () => text);
};

export const runCutover =
  (what: "switch" | "back"): Action =>
  async (invocation) => {
    const { context, options } = invocation;
    const deadlineMs = parseDuration(options.deadline ?? "");
    if (deadlineMs === undefined || deadlineMs < 500)
      throw invalidOption("--deadline", options.deadline ?? "", "a duration of at least 500ms, such as 5s");
    const { config, from, to } = await endpointsOf(invocation);
    const report = stderrLines(context);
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
          : await withProgress(invocation.rawStderr, (more) =>
              migration.verifyBeforeCutover({ from: publisher, to: subscriber, ...more }),
            );
    };
    const result = await migration.cutover({
      from: publisher,
      to: subscriber,
      verify,
      binDirs,
      settleLeaders,
      report,
      ...settings,
    });
    const json = { schema: "quorate.move_turn/1", ok: true, ...result, verification };
    printResult(context, options, json, () => cutoverText(what, result, verification));
  };

async function finishBoth(
  what: "end" | "cancel",
  invocation: Invocation,
  { config, from, to }: Endpoints,
): Promise<FinishResult> {
  const { context, options } = invocation;
  const cluster = { config, tls: await requireClientTlsForNode(context, config, options.node) };
  const excluded = await migration.excludedNodes(to);
  const finished = await (what === "end" ? migration.finish(to, from) : migration.finish(from, to));
  // A target that could not be cleaned up may still subscribe.
  if (what === "end" || finished.left === null)
    await setLeaderEligibility(context, cluster, excluded, true).catch((error: unknown) => {
      throw error instanceof CommandFailed ? stillExcluded(excluded, error) : error;
    });
  return finished;
}

/** The list of these nodes was dropped with the migration, so repeating the command would not readmit them. */
function stillExcluded(nodes: readonly string[], { exitCode, code, message }: CommandFailed): CommandFailed {
  const commands = nodes.map((id) => `quorate maintenance ${id} --end`).join("; ");
  return new CommandFailed(
    exitCode,
    code,
    `the migration is over, but no failover to ${nodes.join(" or ")} is possible yet`,
    { hint: `fix the following error, then run ${commands}\n${message}`, layout: "open" },
  );
}

/** The slots on the source retain WAL until its disk is full, so cancelling must work without the target. */
async function cancel(invocation: Invocation): Promise<FinishResult> {
  const { context, options, address } = invocation;
  const unreachable = await targetOf(context, options)
    .then(({ to }) => migration.excludedNodes(to))
    .then(
      () => null,
      (error: unknown) => {
        if (error instanceof MigrationRefused || error instanceof CommandFailed) return error;
        throw error;
      },
    );
  if (unreachable === null) return finishBoth("cancel", invocation, await endpointsOf(invocation));
  writeLines(context.stderr, `the target cluster is unreachable (${unreachable.message})`);
  if (address !== undefined) invocation.waits.watch(sourceAt(address));
  if (address !== undefined) return migration.finish(sourceAt(address), null);
  throw new CommandFailed(
    EXIT.unreachable,
    "target_unreachable",
    "could not cancel the migration: the address of the source is stored on the unreachable target",
    { hint: "to clean up only the source, run quorate migrate cancel ADDRESS", layout: "open" },
  );
}

export const runFinish =
  (what: "end" | "cancel"): Action =>
  async (invocation) => {
    const { context, options } = invocation;
    const finished = await (what === "end"
      ? finishBoth(what, invocation, await endpointsOf(invocation))
      : cancel(invocation));
    const json = { schema: "quorate.move_end/1", ok: true, ...finished };
    printResult(context, options, json, () => formatFinishResult(what, finished));
  };
