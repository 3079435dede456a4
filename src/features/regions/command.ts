import type { Command } from "commander";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { formatRefusal } from "../../admin/refusal.js";
import { DEFAULT_REASON } from "../../admin/sidecars/requests.js";
import type { ForceRemovalJson } from "../../api/operation_schemas.js";
import { addCommonOptions, type CommonOptions } from "../../cli/arguments/options.js";
import { requireDuration, requireNodeName } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { runOperation } from "../../cli/operation.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { forceRemove } from "./command/force_removal.js";
import { formatMissingAfter } from "./command/lost/missing_after.js";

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

export function registerForceRemove(program: Command, context: CliContext): void {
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
    (nodes: readonly string[], options: ForceRemoveOptions) => run(context, nodes, options),
  );
}

async function run(context: CliContext, nodes: readonly string[], options: ForceRemoveOptions): Promise<void> {
  const deadlineMs = requireDuration("--deadline", options.deadline, "5s, 1500ms or 1m");
  for (const id of nodes) requireNodeName(id);
  const policy = options.policy === undefined ? null : parsePolicyOption(options.policy);
  await runOperation(context, options, {
    execute: (cluster) => forceRemove(context, cluster, { ...options, nodes, policy, deadlineMs }),
    render: formatForceRemoval,
  });
}

function parsePolicyOption(text: string) {
  const read = readPolicy(text);
  if (read.ok) return read.policy;
  throw new CommandFailed(EXIT.usage, "invalid_policy", `invalid --policy ${text}: ${read.message}`);
}

function formatForceRemoval(json: ForceRemovalJson): string {
  const { ok, leader, term, refusal, reason, took_ms, dry_run, plan, missing_after, next_step } = json;
  const leaderText = leader === null ? "no leader is known" : `${leader} is the leader in term ${term}`;
  if (!ok) return refusal !== null ? formatRefusal(refusal) : `${leaderText}: ${reason}`;
  if (dry_run) return "dry run: nothing was changed";
  const loss =
    plan?.lost_with.length === 0
      ? "no acknowledged commit is missing"
      : `${formatMissingAfter(missing_after)}\nif the removed nodes return, quorate lost lists the missing commits`;
  return `${leaderText} (took ${took_ms} ms)\n${loss}\nnext: ${next_step}`;
}
