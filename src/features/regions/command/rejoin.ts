import { type Command, Option } from "commander";
import { CONFIG_OPTION_HELP } from "../../../admin/configuration/lookup.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import { formatRefusal } from "../../../admin/refusal.js";
import { requireClientTlsForNode } from "../../../admin/sidecars/certificates.js";
import { DEFAULT_REASON, requestCause } from "../../../admin/sidecars/requests.js";
import { addOutputOption, type CommonOptions, requireConfig } from "../../../cli/arguments/options.js";
import { parseDurationOption } from "../../../cli/arguments/values.js";
import type { CliContext } from "../../../cli/context.js";
import { reportOutcome } from "../../../cli/operation.js";
import { requireKnownNodes } from "../../membership/command/membership.js";
import type { RejoinJson } from "../schema/rejoin.js";
import { rejoin } from "./rejoin/rejoin.js";

const WAIT_DEFAULT_MS = 24 * 3_600_000;

const EXAMPLES = `
Examples:
  quorate rejoin --dry-run                  show the plan, without making changes
  quorate rejoin                            add all reachable force-removed nodes again
  quorate rejoin a1 --discard-old-data      delete the old data of a1, during or after its return

Run this on any host after quorate give-up, once the removed nodes are running and can reach the leader. Each node saves
its lost commits, keeps its old data directory, and is cloned. The nodes then become members, and the policy that the
forced removal replaced is restored. The leader does not change. If the command is interrupted, run it again.

A fork also stops a node that was joining the removed nodes. Name that node, and run the command on its host, whose
configuration file lists it.

Exit codes: 0 success, 1 incomplete (see the message), 3 no sidecar responded, 4 refused with no changes.`;

interface Options extends CommonOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly discardOldData?: boolean;
  readonly allowUnsaved?: boolean;
  readonly wait?: number;
  readonly reason: string;
}

export function registerRejoin(program: Command, context: CliContext): void {
  const command = program
    .command("rejoin")
    .argument("[id...]", "nodes to add again (default: all reachable force-removed nodes and their observers)")
    .description("add force-removed nodes again, keeping their old data")
    .option("--dry-run", "show the plan without making changes")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("--discard-old-data", "delete the old data directories; the saved report and WAL are kept")
    .addOption(
      new Option(
        "--allow-unsaved",
        "continue if a named node cannot save its lost commits, and keep its old data",
      ).conflicts("discardOldData"),
    )
    .option("--wait <duration>", "time to wait for the clones (default: 24 hours)", parseDurationOption)
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON)
    .option("-c, --config <file>", CONFIG_OPTION_HELP)
    .option("--node <id>", "node whose certificate to use")
    .addHelpText("after", EXAMPLES);
  addOutputOption(command).action(async (nodes: readonly string[], options: Options) => {
    if (options.allowUnsaved === true && nodes.length === 0)
      throw new CommandFailed(
        EXIT.usage,
        "missing_argument",
        "--allow-unsaved requires the names of the nodes that cannot save their lost commits",
      );
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    requireKnownNodes(config, [], nodes);
    const tls = await requireClientTlsForNode(context, config, options.node);
    const cause = `rejoin: ${requestCause(context, options.reason)}`;
    const request = { ...options, nodes, cause, waitMs: options.wait ?? WAIT_DEFAULT_MS };
    const startedMs = performance.now();
    const outcome = await rejoin(context, { config, tls }, request);
    const json = { ...outcome, took_ms: Math.round(performance.now() - startedMs) };
    reportOutcome(context, options, json, formatOutcome);
  });
}

function formatOutcome({ refusal, dry_run, nodes, leader, took_ms, next_step }: RejoinJson): string {
  if (refusal !== null) return formatRefusal(refusal);
  if (nodes.length === 0) return "no node needs to rejoin; nothing was changed";
  if (dry_run) return "dry run: nothing was changed";
  const lines = nodes.map(({ id, steps, old_data, lost }) => {
    const parts = [
      steps.includes("join") ? "member again" : steps.includes("renew") ? "streaming again" : null,
      lost === null ? null : `${lost.transactions} lost transactions saved in ${lost.directory}`,
      old_data.length === 0 ? "no old data kept" : `old data in ${old_data.join(" and ")}`,
    ];
    return `${id}: ${parts.filter((part) => part !== null).join("; ")}`;
  });
  const next = next_step === null ? [] : [`next: ${next_step}`];
  return [...lines, `${leader} is the leader (took ${took_ms} ms)`, ...next].join("\n");
}
