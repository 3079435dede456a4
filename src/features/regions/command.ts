import type { Command } from "commander";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { requireClientTlsForNode } from "../../admin/sidecars/certificates.js";
import { DEFAULT_REASON, exitCodeOf, formatRefusal } from "../../admin/sidecars/requests.js";
import type { ForceRemovalJson } from "../../api/operation_schemas.js";
import { terminalPrompter } from "../../cli/arguments/confirmation.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../../cli/arguments/options.js";
import type { CliContext } from "../../cli/context.js";
import { writeJson } from "../../cli/output/render.js";
import { parseDuration } from "../../config/units.js";
import { isNodeName, NODE_NAME_HINT } from "../../core/ruleset/node_names.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { forceRemove, type TextTerminal } from "./command/force_removal.js";
import { formatMissingAfter } from "./command/lost/missing_after.js";
import { type ForceRemovalPlan, formatForceRemovalPlan } from "./decide/force_removal.js";

const EXAMPLES = `
Examples:
  quorate give-up n1 n2 --dry-run -c quorate.yaml   show the possible data loss, without making changes
  quorate give-up n1 n2 -c quorate.yaml             prompt for the node names, then elect n3
  quorate give-up n1 n2 --yes -c quorate.yaml       skip the prompt, for scripts

Use this only if too many members are destroyed to elect a leader, and their disks cannot be recovered. Commits stored
only on those nodes are lost. Never start them while they are isolated from the others: they could form a second cluster
(split brain). Once they can reach the leader, quorate rejoin adds them again. The command refuses if one of them is
reachable, another member does not respond, or a normal election is possible.

Exit codes: 0 success, 1 no node removed or outcome unknown (see the message), 3 no sidecar responded,
4 refused with no changes, 130 interrupted (the message states whether the request continues).`;

interface ForceRemoveOptions extends CommonOptions {
  readonly policy?: string;
  readonly deadline: string;
  readonly reason: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function registerForceRemove(
  program: Command,
  context: CliContext,
  person: TextTerminal = { interrupts: process, prompter: terminalPrompter() },
): void {
  const command = program
    .command("give-up")
    .argument("<id...>", "members that are permanently lost")
    .description("force-remove lost members after quorum loss (disaster recovery; may lose data)")
    .option(
      "--policy <policy>",
      "policy for the remaining members (default: the current one, or majority if they cannot satisfy it)",
    )
    .option("--dry-run", "show the possible data loss without making changes")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("--deadline <duration>", "time to wait for the remaining members", "10s")
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON)
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, "node to send the request to (default: the one with the most recent WAL)").action(
    async (nodes: readonly string[], _: unknown, self: Command) => run(context, nodes, self.opts(), person),
  );
}

async function run(
  context: CliContext,
  nodes: readonly string[],
  options: ForceRemoveOptions,
  person: TextTerminal,
): Promise<void> {
  const deadlineMs = parseDuration(options.deadline);
  if (deadlineMs === undefined)
    throw new CommandFailed(
      EXIT.usage,
      "invalid_argument",
      `invalid --deadline ${options.deadline}: expected a duration such as 5s, 1500ms or 1m`,
    );
  const invalidName = nodes.find((id) => !isNodeName(id));
  if (invalidName !== undefined)
    throw new CommandFailed(
      EXIT.usage,
      "invalid_node_id",
      `invalid node name ${invalidName}: expected a name such as n4; ${NODE_NAME_HINT}`,
    );
  const policy = options.policy === undefined ? null : parsePolicyOption(options.policy);
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const tls = await requireClientTlsForNode(context, config, options.node);
  const showPlan = (plan: ForceRemovalPlan) =>
    writeLines(options.output === "json" ? context.stderr : context.stdout, formatForceRemovalPlan(plan));
  const json = await forceRemove(context, { config, tls }, { ...options, nodes, policy, deadlineMs, showPlan }, person);
  if (json === null) return context.exitWith(EXIT.interrupted);
  report(context, options, json);
}

function parsePolicyOption(text: string) {
  const read = readPolicy(text);
  if (read.ok) return read.policy;
  throw new CommandFailed(EXIT.usage, "invalid_policy", `invalid --policy ${text}: ${read.message}`);
}

function report(context: CliContext, { output }: ForceRemoveOptions, json: ForceRemovalJson): void {
  const { ok, leader, term, refusal, reason, took_ms, dry_run, next_step } = json;
  context.exitWith(exitCodeOf(json));
  if (output === "json") writeJson(context.stdout, json);
  const leaderText = leader === null ? "no leader is known" : `${leader} is the leader in term ${term}`;
  const message = ok
    ? dry_run
      ? "dry run: nothing was changed"
      : `${leaderText} (took ${took_ms} ms)\n${formatLoss(json)}\nnext: ${next_step}`
    : refusal !== null
      ? formatRefusal(refusal)
      : `${leaderText}: ${reason}`;
  writeLines(output === "json" || !ok ? context.stderr : context.stdout, message);
}

function formatLoss({ plan, missing_after }: ForceRemovalJson): string {
  if (plan?.lost_with.length === 0) return "no acknowledged commit is missing";
  return `${formatMissingAfter(missing_after)}\nif the removed nodes return, quorate lost lists the missing commits`;
}
