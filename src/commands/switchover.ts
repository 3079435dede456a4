/** The `switchover` and `failover` commands. */

import type { Command } from "commander";
import { requireNodeByName } from "../admin_client/configuration/lookup.js";
import type { Interrupts } from "../admin_client/context.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { waitForCaches } from "../admin_client/leadership/cold_cache.js";
import { confirmLosses, slotLosses } from "../admin_client/leadership/consent.js";
import { transferLeadership } from "../admin_client/leadership/handover.js";
import { formatRefusal } from "../admin_client/refusal.js";
import { requireClientTlsForNode } from "../admin_client/sidecars/certificates.js";
import { DEFAULT_REASON } from "../admin_client/sidecars/requests.js";
import { fetchAllStatuses, mostCurrentStatus } from "../admin_client/sidecars/status_query.js";
import { abortableSleep, withInterrupt } from "../admin_client/waiting.js";
import { addCommonOptions, addConsentOptions, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import { requireCacheWait, requireDuration } from "../cli/arguments/values.js";
import type { CliContext } from "../cli/context.js";
import { reportOutcome } from "../cli/operation.js";
import type { ClusterConfig } from "../config/cluster_config.js";
import type { LeaderTransfer } from "../core/state/operations.js";
import { switchRegion } from "../features/regions/region_switch.js";
import type { HandoverJson } from "../json_output/operation_schemas.js";

const SWITCHOVER_EXAMPLES = `
Examples:
  quorate switchover -c quorate.yaml                     switch over to the best candidate
  quorate switchover -c quorate.yaml --to n2
  quorate switchover -c quorate.yaml --to n2 --deadline 5s -o json
  quorate switchover --region west                       move the leader and the home region; repeat if interrupted
  quorate switchover --at 03:00                          wait until 03:00, then switch over; Ctrl-C cancels the wait

The leader rejects new connections, terminates each session once its commit has reached a quorum, and sends its
remaining WAL. The candidate is then elected. The command refuses if the candidate is not eligible, is not streaming or
lags too far behind, or if a membership change is in progress. A candidate that is unfit to take over needs
--allow-unfit, or a confirmation on a terminal. If the candidate does not take over in time, the old leader resumes in a
new term.

Exit codes: 0 success, 1 a different node is the leader or outcome unknown (see the message), 3 no sidecar responded,
4 refused with no changes, 130 interrupted (the message states whether the request continues).`;

const FAILOVER_EXAMPLES = `
Examples:
  quorate failover -c quorate.yaml                       replace a leader that is reachable but not working
  quorate failover -c quorate.yaml --to n3
  quorate failover -c quorate.yaml                       while automatic failover is paused: run one election
  quorate failover --to n2 --allow-unfit                 promote a node that sorts text differently; then REINDEX
  quorate failover --confirm-region east                 let a restarted region elect a leader without the others

Use this if the leader has failed and the sidecars have not detected it; for a healthy leader, use switchover. The
normal election rules apply, so the command refuses if too few nodes are available. Sessions are terminated, and the
outcome of commits in progress is unknown.

A region whose nodes have all restarted elects no leader until a voter of another region takes part (status code
region_unconfirmed). --confirm-region lifts this condition. It causes split brain if quorate force-remove has promoted a node
in another region.

Exit codes: 0 success, 1 a different node is the leader or outcome unknown (see the message), 3 no sidecar responded,
4 refused with no changes, 130 interrupted (the message states whether the request continues).`;

interface HandoverOptions extends CommonOptions {
  readonly at?: string;
  readonly waitForCache?: string;
  readonly to?: string;
  readonly region?: string;
  readonly dryRun?: boolean;
  readonly deadline: string;
  readonly force?: boolean;
  readonly confirmRegion?: string;
  readonly yes?: boolean;
  readonly allowUnfit?: boolean;
  readonly reason: string;
}

export function registerSwitchover(program: Command, context: CliContext): void {
  const description = "perform a planned switchover from a healthy leader to a standby";
  register(program, context, { kind: "switchover", description, examples: SWITCHOVER_EXAMPLES });
}

export function registerFailover(program: Command, context: CliContext): void {
  const description = "perform a manual failover: promote a standby to replace a failed leader";
  register(program, context, { kind: "failover", description, examples: FAILOVER_EXAMPLES });
}

interface CommandSpec {
  readonly kind: LeaderTransfer["kind"];
  readonly description: string;
  readonly examples: string;
}

function register(program: Command, context: CliContext, { kind, description, examples }: CommandSpec): void {
  const command = program
    .command(kind)
    .description(description)
    .option("--to <id>", "candidate to promote (default: the best candidate)")
    .option("--deadline <duration>", "time to wait for the candidate", "10s")
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON)
    .addHelpText("after", examples);
  if (kind === "switchover")
    addConsentOptions(command)
      .option("--region <region>", "switch over to a node in this region, and make it the home region")
      .option("--dry-run", "with --region: check whether the switch can start now, without changing anything")
      .option("--at <time>", "wait until this local time before starting, such as 03:00 or 2026-01-31T03:00")
      .option(
        "--wait-for-cache <duration>",
        "wait this long for the candidates to prewarm their caches, or else refuse",
      )
      .option("--force", "terminate long transactions behind quorate pooler, instead of refusing");
  else
    command
      .option("--allow-unfit", "promote a node even if it sorts text differently, which corrupts indexes")
      .option("--confirm-region <region>", "confirm that no other region was promoted while this one was down")
      .option("-y, --yes", "skip the confirmation prompt of --confirm-region; required without a terminal");
  addCommonOptions(
    command,
    kind === "failover"
      ? "node to send the request to (default: the candidate, or a follower)"
      : "node whose certificate to use; the request goes to the leader",
  ).action(async (options: HandoverOptions) => {
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    await run(context, config, kind, options);
  });
}

async function run(
  context: CliContext,
  config: ClusterConfig,
  kind: LeaderTransfer["kind"],
  options: HandoverOptions,
): Promise<void> {
  const deadlineMs = requireDuration("--deadline", options.deadline, "5s, 1500ms or 1m");
  const cacheWaitMs = requireCacheWait(options);
  const { region } = options;
  if (options.dryRun === true && region === undefined)
    throw new CommandFailed(EXIT.usage, "invalid_argument", "--dry-run requires --region");
  for (const id of [options.to, options.node]) if (id !== undefined) requireNodeByName(config, id);
  const connect = async () => ({ config, tls: await requireClientTlsForNode(context, config, options.node) });
  let yes = options.yes === true;
  if (options.at !== undefined) {
    const atMs = requireFutureTime(options.at);
    // Nobody may be at the terminal later.
    const status = context.prompter.isTty
      ? mostCurrentStatus(await fetchAllStatuses(config, (await connect()).tls))
      : null;
    if (status !== null) await confirmLosses(context, status, options);
    yes ||= status !== null && slotLosses(status).length > 0;
    if (!(await waitForSchedule(context, atMs))) return context.exitWith(EXIT.interrupted);
  }
  const cluster = await connect();
  if (cacheWaitMs !== undefined && !(await waitForCaches(context, cluster, options, cacheWaitMs)))
    return context.exitWith(EXIT.interrupted);
  const request = { ...options, kind, deadlineMs, yes, isUnattended: options.at !== undefined };
  const execute = async () => {
    const { confirmRegion: confirmed } = options;
    if (confirmed !== undefined) {
      const { confirmRegion } = await import("../features/regions/confirm_region.js");
      return confirmRegion(context, cluster, { ...request, confirmRegion: confirmed });
    }
    if (region !== undefined) return switchRegion({ context, cluster, options: { ...request, region } });
    return transferLeadership(context, cluster, request);
  };
  const json = await execute();
  reportOutcome(context, options, json, formatResult);
  const inProgress = json?.under_way ?? null;
  if (inProgress !== null)
    context.stderr.write(
      `still in progress: ${inProgress}; do not restart any sidecar until quorate status shows that the cluster has ` +
        "recovered\n",
    );
}

function requireFutureTime(at: string): number {
  const atMs = parseWallTime(at, Date.now());
  if (atMs === undefined || atMs < Date.now())
    throw new CommandFailed(
      EXIT.usage,
      atMs === undefined ? "invalid_argument" : "time_in_past",
      `invalid --at ${at}: ` +
        `${atMs === undefined ? "expected a time such as 03:00 or 2026-01-31T03:00" : "the time is in the past; omit --at to switch over now"}`,
    );
  return atMs;
}

/** Returns false if interrupted. */
async function waitForSchedule(context: CliContext, atMs: number): Promise<boolean> {
  context.stderr.write(
    `waiting until ${new Date(atMs).toString()} to request the switchover; press Ctrl-C to cancel\n`,
  );
  if (await untilWallTime(atMs, context.interrupts)) return true;
  context.stderr.write("cancelled: no switchover was requested\n");
  return false;
}

function formatResult(json: HandoverJson): string {
  const { ok, leader, term, refusal, reason, took_ms } = json;
  const leaderText = leader === null ? "no leader is known" : `${leader} is the leader in term ${term}`;
  if (!ok) return refusal !== null ? formatRefusal(refusal) : `${leaderText}: ${reason}`;
  if (json.dry_run)
    return `the switch to ${json.candidate} in region ${json.region} can start now; nothing was changed`;
  return `${leaderText}${json.home == null ? "" : `, and ${json.home} is the home region`} (took ${took_ms} ms)`;
}

const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)$/;
const DATE = /^\d{4}-\d{2}-\d{2}[T ]\d{2}:\d{2}(:\d{2})?(Z|[+-]\d{2}:\d{2})?$/;
/** Poll, because the system clock may be adjusted during the wait. */
const CLOCK_POLL_MS = 10_000;

/**
 * Parses a time of day (`03:00`, its next occurrence) or a timestamp (local time unless it has a zone). Returns
 * undefined for any other text.
 */
export function parseWallTime(text: string, nowMs: number): number | undefined {
  const [, hours, minutes] = TIME_OF_DAY.exec(text) ?? [];
  if (hours !== undefined) {
    const next = new Date(nowMs);
    next.setHours(Number(hours), Number(minutes), 0, 0);
    if (next.getTime() <= nowMs) next.setDate(next.getDate() + 1);
    return next.getTime();
  }
  const atMs = DATE.test(text) ? new Date(text.replace(" ", "T")).getTime() : Number.NaN;
  return Number.isNaN(atMs) ? undefined : atMs;
}

/** Resolves to true at `atMs`, or to false on Ctrl-C. */
export function untilWallTime(atMs: number, interrupts: Interrupts): Promise<boolean> {
  return withInterrupt({ interrupts }, async (signal) => {
    for (let leftMs = atMs - Date.now(); leftMs > 0 && !signal.aborted; leftMs = atMs - Date.now())
      await abortableSleep(Math.min(leftMs, CLOCK_POLL_MS), signal);
    return !signal.aborted;
  });
}
