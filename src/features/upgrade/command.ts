import { randomBytes } from "node:crypto";
import { type Command, InvalidArgumentError } from "commander";
import { requireConfirmation, requireTerminal } from "../../admin_client/confirmation.js";
import type { Cluster } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { sendJsonRequest } from "../../admin_client/sidecars/json_request.js";
import { requestOrigin } from "../../admin_client/sidecars/requests.js";
import { withInterrupt } from "../../admin_client/waiting.js";
import { addCommonOptions, type CommonOptions, EXIT_CODES_HELP } from "../../cli/arguments/options.js";
import type { CliContext } from "../../cli/context.js";
import { type ApprovalOptions, printText, runOperation } from "../../cli/operation.js";
import { findCandidates } from "../backup/client.js";
import { awaitFirstBackup, hasRecentBackup } from "./command/backups.js";
import { type Followed, fetchUpgradeStates, followUpgrade } from "./command/follow.js";
import { slotsWouldBeLost } from "./decide.js";
import { UPGRADE_RPC, type UpgradeJson, type UpgradeRequest } from "./schema.js";
import { renderRehearsal, renderUpgrade } from "./text.js";

const HELP = `
Examples:
  quorate upgrade --to 18 --dry-run
  quorate upgrade --to 18

Install the new version on every data node first; in containers, roll out an image that has both versions. The command
rehearses the upgrade while the cluster serves. It then stops all nodes, runs pg_upgrade once, and links each node's own
files, so the downtime does not depend on the data size.
The sidecars continue if the command is interrupted; repeat it to follow them.`;

interface UpgradeOptions extends CommonOptions, ApprovalOptions {
  readonly to: number;
  readonly withoutBackup?: boolean;
  readonly dropSlots?: boolean;
}

const REQUEST_MS = 30_000;
const NOTHING = {
  schema: "quorate.upgrade/1",
  ok: true,
  refusal: null,
  needs: [],
  pending_nodes: [],
  backup: null,
} as const;

export function registerUpgrade(program: Command, context: CliContext): void {
  const command = program
    .command("upgrade")
    .description("upgrade all nodes in place to a new major version of PostgreSQL")
    .requiredOption("--to <version>", "major version to upgrade to, such as 18", parseMajor)
    .option("--dry-run", "only rehearse the upgrade, and estimate the downtime")
    .option("--without-backup", "upgrade even if there is no backup from the last 24 hours")
    .option("--drop-slots", "upgrade even if logical slots and subscriptions lose their position")
    .option("-y, --yes", "skip the confirmation")
    .addHelpText("after", HELP + EXIT_CODES_HELP);
  addCommonOptions(command, "node whose certificate to use").action((options: UpgradeOptions) =>
    runOperation(context, options, { execute: (cluster) => upgrade(context, cluster, options), render: renderUpgrade }),
  );
}

function parseMajor(text: string): number {
  if (!/^\d{2}$/.test(text)) throw new InvalidArgumentError("Specify a major version, such as 18.");
  return Number(text);
}

async function upgrade(context: CliContext, cluster: Cluster, options: UpgradeOptions): Promise<UpgradeJson> {
  const { to, dryRun = false, dropSlots = false } = options;
  const follow = (id: string) => withInterrupt(context, (signal) => followUpgrade(context, cluster, id, signal));
  const states = await fetchUpgradeStates(cluster);
  const earlier = states.find(({ record }) => record?.plan.to === to && record.vote.outcome !== "abort")?.record;
  if (earlier != null) return conclude(context, cluster, await follow(earlier.plan.id));
  const { leader } = await findCandidates(cluster);
  if (leader === null)
    throw new CommandFailed(EXIT.refused, "no_leader", "no established leader responded", {
      hint: "run quorate status",
    });
  if (states.find(({ node }) => node === leader.id)?.major === to)
    return { ...NOTHING, outcome: "not_needed", to, plan: null };
  if (!dryRun && options.yes !== true) requireTerminal(context);
  const begin = async (request: UpgradeRequest) =>
    (await sendJsonRequest(cluster, leader, UPGRADE_RPC, request, { expected: "started", deadlineMs: REQUEST_MS })).id;
  const identified = () => ({ id: randomBytes(6).toString("hex"), cause: requestOrigin(context) });

  const rehearsal = await begin({ kind: "rehearse", ...identified(), to });
  const followed = await follow(rehearsal);
  if (followed.kind === "upgraded") return conclude(context, cluster, followed);
  const { report } = followed;
  const hasBackup = await hasRecentBackup(cluster);
  printText(context, options, renderRehearsal(report, hasBackup));
  const needs = [...(hasBackup ? [] : ["--without-backup"]), ...(report.lost_slots.length > 0 ? ["--drop-slots"] : [])];
  if (dryRun) return { ...NOTHING, outcome: "rehearsed", to, plan: report, needs };
  requireConsent(options, hasBackup, report.lost_slots);
  await requireConfirmation(context, options, { question: `Upgrade cluster ${cluster.config.cluster} now?` });
  const id = await begin({ kind: "start", ...identified(), rehearsal, drop_slots: dropSlots });
  return conclude(context, cluster, await follow(id));
}

function requireConsent({ withoutBackup, dropSlots }: UpgradeOptions, hasBackup: boolean, slots: readonly string[]) {
  if (!hasBackup && withoutBackup !== true)
    throw new CommandFailed(EXIT.refused, "no_recent_backup", "an upgrade needs a recent backup", {
      hint: "run quorate backup now. If another tool takes the backups, add --without-backup",
    });
  const { code, message } = slotsWouldBeLost(slots);
  if (slots.length > 0 && dropSlots !== true) throw new CommandFailed(EXIT.refused, code, message);
}

async function conclude(context: CliContext, cluster: Cluster, followed: Followed): Promise<UpgradeJson> {
  if (followed.kind !== "upgraded") throw new Error("the leader reported a rehearsal instead of an upgrade");
  const { report: plan, pending } = followed;
  const backup = await withInterrupt(context, (signal) => awaitFirstBackup(context, cluster, plan.term, signal));
  return { ...NOTHING, outcome: "upgraded", to: plan.to, plan, pending_nodes: pending, backup };
}
