import { type Command, Option } from "commander";
import { CONFIG_OPTION_HELP } from "../../admin_client/configuration/lookup.js";
import type { Cluster } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { requireClientTlsForNode } from "../../admin_client/sidecars/certificates.js";
import { DEFAULT_REASON, requestCause } from "../../admin_client/sidecars/requests.js";
import { addCommonOptions, addOutputOption, type CommonOptions, requireConfig } from "../../cli/arguments/options.js";
import { parseDurationOption, requireDuration, requireNodeName } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { reportOutcome, runOperation } from "../../cli/operation.js";
import { readPolicy } from "../../core/ruleset/read_policy.js";
import { requireKnownNodes } from "../membership/decide.js";
import { forceRemove } from "./command/force_removal.js";
import { type LostOptions, runLost } from "./command/lost.js";
import { rejoin } from "./command/rejoin/rejoin.js";
import type { OpenSnapshotJson } from "./schema.js";
import { formatForceRemoval, formatOpenSnapshot, formatRejoin } from "./text.js";

const GIVE_UP_EXAMPLES = `
Examples:
  quorate force-remove n1 n2 --dry-run -c quorate.yaml   show the possible data loss, without making changes
  quorate force-remove n1 n2 -c quorate.yaml             prompt for the node names, then elect n3
  quorate force-remove n1 n2 --yes -c quorate.yaml       skip the prompt, for scripts
  quorate force-remove --keep n3 -c quorate.yaml         open the last copy, whatever state it is in

Use this only if too many members are destroyed to elect a leader, and their disks cannot be recovered. Commits stored
only on those nodes are lost. Never start them while they are isolated from the others: they could form a second cluster
(split brain). Once they can reach the leader, quorate readmit adds them again. The command refuses if one of them is
reachable, a primary still runs (also without its sidecar), another member does not respond, or a normal election is possible.

--keep needs only the node's data directory and its running sidecar. It first replays any later WAL from the archive
and the reachable nodes, and then force-removes all other members. It is implied if no remaining data node can vote, or
if the archive continues the WAL of the only remaining member. If it is interrupted, run it again.
The node takes over the cluster's repository and subscriptions. For a staging copy, use quorate open-snapshot instead.

Exit codes: 0 success, 1 no node removed or outcome unknown (see the message), 3 no sidecar responded,
4 refused with no changes, 130 interrupted (the message states whether the request continues).`;

interface ForceRemoveOptions extends CommonOptions {
  readonly policy?: string;
  readonly keep?: string;
  readonly skipArchive?: boolean;
  readonly assumeLost?: boolean;
  readonly allowInconsistent?: boolean;
  readonly allowUnfit?: boolean;
  readonly deadline: string;
  readonly reason: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function registerForceRemove(program: Command, context: CliContext): void {
  const command = program
    .command("force-remove")
    .argument("[id...]", "members that are permanently lost")
    .description("force-remove lost members after quorum loss (disaster recovery; may lose data)")
    .option(
      "--policy <policy>",
      "policy for the remaining members (default: the current one, or majority if they cannot satisfy it)",
    )
    .addOption(
      new Option("--keep <id>", "make this node the leader and only member, even if it cannot vote").conflicts(
        "policy",
      ),
    )
    .option("--skip-archive", "do not read the WAL archive")
    .option("--assume-lost", "continue although the archive may still advance, or the data has another cluster name")
    .option("--allow-inconsistent", "with --keep, open data whose WAL ends before it is consistent")
    .addOption(
      new Option("--allow-unfit", "elect a node even if it sorts text differently, which corrupts indexes").conflicts(
        "keep",
      ),
    )
    .option("--dry-run", "show the possible data loss without making changes")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("--deadline <duration>", "time to wait for the remaining members", "10s")
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON)
    .addHelpText("after", GIVE_UP_EXAMPLES);
  addCommonOptions(command, "node to send the request to (default: the one with the most recent WAL)").action(
    (nodes: readonly string[], options: ForceRemoveOptions) => runForceRemove(context, nodes, options),
  );
}

async function runForceRemove(
  context: CliContext,
  nodes: readonly string[],
  options: ForceRemoveOptions,
): Promise<void> {
  const deadlineMs = requireDuration("--deadline", options.deadline, "5s, 1500ms or 1m");
  for (const id of nodes) requireNodeName(id);
  const { keep } = options;
  if (keep === undefined && nodes.length === 0)
    throw new CommandFailed(
      EXIT.usage,
      "missing_argument",
      "name the nodes that are lost, or the node that is left with --keep",
    );
  if (keep !== undefined && nodes.includes(keep))
    throw new CommandFailed(EXIT.usage, "conflicting_options", `${keep} cannot be both kept and removed`);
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

const SNAPSHOT_EXAMPLES = `
Examples:
  quorate open-snapshot s1 --dry-run   show the last commit and the masking files, without making changes
  quorate open-snapshot s1 --yes       open the copy, and skip the prompt

Put a snapshot of another cluster's data directory in the place of this node's, and start its sidecar. The cluster must
have another name than the original. The copy gets new passwords for Quorate's roles, and loses its replication slots.
Its subscriptions are disabled. The files in the key masking run before anyone can connect. If the command fails or is
interrupted, the copy stays closed: run it again.

Exit codes: 0 success, 1 failed (see the message), 3 no sidecar responded, 4 refused with no changes, 130 interrupted.`;

type SnapshotOptions = CommonOptions & Pick<ForceRemoveOptions, "allowInconsistent" | "dryRun" | "yes" | "reason">;

export function registerOpenSnapshot(program: Command, context: CliContext): void {
  const command = program
    .command("open-snapshot")
    .argument("<id>", "node that has the snapshot")
    .description("open a snapshot of another cluster as an independent copy, such as for staging")
    .option("--allow-inconsistent", "open data whose WAL ends before it is consistent")
    .option("--dry-run", "show the plan without making changes")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON)
    .addHelpText("after", SNAPSHOT_EXAMPLES);
  addCommonOptions(command, "node whose certificate to use").action((keep: string, options: SnapshotOptions) => {
    requireNodeName(keep);
    const request = { ...options, keep, asCopy: true, nodes: [], policy: null, deadlineMs: 0 };
    const execute = async (cluster: Cluster): Promise<OpenSnapshotJson | null> => {
      const json = await forceRemove(context, cluster, request);
      if (json === null) return null;
      const { ok, dry_run, asked, leader, term, took_ms, refusal, reason, last_copy: plan = null, next_step } = json;
      const outcome = { ok, dry_run, asked, leader, term, took_ms, refusal, reason, plan, next_step };
      return { schema: "quorate.open_snapshot/1", ...outcome };
    };
    return runOperation(context, options, { execute, render: formatOpenSnapshot });
  });
}

const LOST_EXAMPLES = `
Examples:
  quorate lost-commits -c quorate.yaml                  summarize and list the discarded transactions
  quorate lost-commits --rows -o json -c quorate.yaml   also print the rows that they inserted or updated

Run this after quorate force-remove, once the force-removed nodes are running and connected again. Each of them copies its
WAL from the branch point, with the report, to the directory lost in its data_dir. Nothing removes that directory, so
the command also works after quorate readmit. Deleted rows are counted, but not printed.

Exit codes: 0 the list is complete, 1 it may be incomplete (see the output), 3 no leader responded.`;

export function registerLost(program: Command, context: CliContext): void {
  const command = program
    .command("lost-commits")
    .description("list the commits that a forced removal discarded, and save their WAL")
    .option("--rows", "print the last version of each row that the transactions inserted or updated")
    .option("--term <number>", "select the forced removal of this term (default: the latest)")
    .addHelpText("after", LOST_EXAMPLES);
  addCommonOptions(command, "node whose certificate to use").action((options: LostOptions) =>
    runLost(context, options),
  );
}

const WAIT_DEFAULT_MS = 24 * 3_600_000;

const REJOIN_EXAMPLES = `
Examples:
  quorate readmit --dry-run                  show the plan, without making changes
  quorate readmit                            add all reachable force-removed nodes again
  quorate readmit a1 --discard-old-data      delete the old data of a1, during or after its return

Run this after quorate force-remove, once the removed nodes are running and can reach the leader. With TLS, run it on a
remaining member or as an administrator. Each node saves its lost commits, keeps its old data directory, and is cloned.
The nodes then become members, and the policy that the forced removal replaced is restored. The leader does not change.
If the command is interrupted, run it again.

A fork also stops a node that was joining the removed nodes. Name that node, and use a configuration file that lists it.

Exit codes: 0 success, 1 incomplete (see the message), 3 no sidecar responded, 4 refused with no changes.`;

interface RejoinFlags extends CommonOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly discardOldData?: boolean;
  readonly allowUnsaved?: boolean;
  readonly wait?: number;
  readonly reason: string;
}

export function registerRejoin(program: Command, context: CliContext): void {
  const command = program
    .command("readmit")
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
    .addHelpText("after", REJOIN_EXAMPLES);
  addOutputOption(command).action(async (nodes: readonly string[], options: RejoinFlags) => {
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
    reportOutcome(context, options, json, formatRejoin);
  });
}
