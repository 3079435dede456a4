import type { Command } from "commander";
import { EXIT } from "../../admin_client/errors.js";
import { exitCodeOf } from "../../admin_client/refusal.js";
import { DEFAULT_REASON, requestCause } from "../../admin_client/sidecars/requests.js";
import {
  addCommonOptions,
  type CommonOptions,
  EXIT_CODES_HELP,
  NODE_OR_CERTIFICATE_HELP,
  requireNodeArgument,
} from "../../cli/arguments/options.js";
import { requireDuration, requireNodeName } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { runOperation } from "../../cli/operation.js";
import type { MembershipJson } from "../../json_output/membership.js";
import { changeMembership, type MembershipAction } from "./command/membership.js";
import { changePolicy, type PolicyOptions, readPolicyArgument } from "./command/policy.js";
import { formatMembershipChange } from "./text/changes.js";

const JOIN = {
  description: "add a node (replica) to the cluster as a voting member",
  text: `
Examples:
  quorate run -c quorate.yaml --node n4       on the new host, before or after the join: n4 starts empty and waits
  quorate join n4 -c quorate.yaml             clone n4, and add it as a member once it has caught up
  quorate join n4 -c quorate.yaml --wait 30m  wait up to 30 minutes; after a timeout the clone continues, and you can
                                              repeat the command

The configuration file on the new host must list all nodes; the other files need not list the new node yet. The command
finally prints what the files lack. A wiped member rejoins automatically. Ctrl-C or quorate cancel cancels a
pending request. A name that is in no configuration file and unknown to all nodes is refused immediately.`,
  wait: "5m",
};

const REMOVE = {
  description: "remove a member from the cluster and its quorum",
  text: `
Examples:
  quorate remove n3 -c quorate.yaml           remove n3, whether or not it is running; its data is not deleted
  quorate remove n3 --yes -c quorate.yaml     skip the confirmation prompt
  quorate remove n2 --single-node             remove the last other member; no failure is tolerated afterwards

A removed node no longer receives WAL; stop its sidecar. A removed leader steps down, and another member is elected.`,
  wait: "10s",
};

interface MembershipOptions extends CommonOptions {
  readonly wait: string;
  readonly reason: string;
  readonly yes?: boolean;
  readonly singleNode?: boolean;
}

export function registerJoin(program: Command, context: CliContext): void {
  register(program, context, "join", JOIN);
}

export function registerRemove(program: Command, context: CliContext): void {
  register(program, context, "remove", REMOVE);
}

function register(program: Command, context: CliContext, verb: MembershipAction, help: typeof JOIN): void {
  const command = program
    .command(verb)
    .argument(verb === "join" ? "[node]" : "<node>", "node name")
    .description(help.description)
    .option("--wait <duration>", "time to wait for the nodes that the change requires", help.wait)
    .option("--reason <text>", "reason to record in the history", DEFAULT_REASON)
    .addHelpText("after", `${help.text}${EXIT_CODES_HELP}`);
  if (verb === "remove")
    command
      .option("-y, --yes", "skip the prompt on a terminal, and accept the loss of a removed leader's logical slots")
      .option("--single-node", "accept that only one member remains, which tolerates no failure");
  // For `remove`, --node never names the node to remove: `quorate remove $EMPTY --node n1` must not remove n1.
  const nodeHelp =
    verb === "join" ? NODE_OR_CERTIFICATE_HELP : "node whose certificate to use; the request goes to the leader";
  addCommonOptions(command, nodeHelp).action(async (argument: string | undefined, options: MembershipOptions) => {
    const node = requireNodeArgument(argument, options.node);
    const waitMs = requireDuration("--wait", options.wait, "30s, 5m or 0s");
    requireNodeName(node);
    const cause = `${verb} ${node}: ${requestCause(context, options.reason)}`;
    const request = { verb, node, waitMs, cause, singleNode: options.singleNode };
    const connection = { ...options, node: options.node === node ? undefined : options.node };
    await runOperation<MembershipJson>(context, connection, {
      execute: async (cluster) => {
        const outcome = await changeMembership(context, { ...cluster, ...request }, options);
        return outcome && { schema: `quorate.${verb}/1`, node, ...outcome };
      },
      render: (json) => formatMembershipChange(verb, json),
      exitCode: (json) => (json.refusal?.code === "member_unknown" ? EXIT.usage : exitCodeOf(json)),
    });
  });
}

const SET = `
Examples:
  quorate policy set zones:2 -c quorate.yaml            require each commit to be flushed in two zones
  quorate policy set '{ at_least: 2 }' --dry-run        show the change, and whether it can start now
  quorate policy set quorate.yaml                       apply the policy in this file, and the labels, \`lead\` and
                                                        \`priority\` of its members
  quorate policy set at_least:3 --join n4 --remove n2   replace a node in the same step

A policy is majority, at_least:2, zones:2, other_zone, semi_sync, all, or a custom policy (docs/concepts/durability.md).
Writes continue during the change, and each commit satisfies both the old and the new policy. Ctrl-C or quorate cancel
rolls the change back until it is decided.${EXIT_CODES_HELP}`;

const CHECK = `
Examples:
  quorate policy check zones:2 -c quorate.yaml    show whether the policy can be applied, and the failures it tolerates
  quorate policy check quorate.yaml               the same for the policy and member settings in this file

Makes no changes. Same as quorate policy set --dry-run.

Exit codes: 0 the change can start now, 3 no sidecar responded, 4 the change cannot start (see the message).`;

export function registerPolicy(program: Command, context: CliContext): void {
  const policy = program
    .command("policy")
    .description("change the durability policy (synchronous replication quorum) online");
  const set = policy
    .command("set")
    .description("apply a durability policy, or the policy and member settings of a configuration file")
    .option("--dry-run", "show the change and whether it can start now, without applying it")
    .option("--wait <duration>", "time to wait for the nodes that the change requires", "10s")
    .option("--reason <text>", "reason to record in the history", DEFAULT_REASON)
    .option("-y, --yes", "accept the loss of unlogged rows and logical slots if the leader steps down")
    .addHelpText("after", SET);
  const check = policy
    .command("check")
    .description("show whether a policy can be applied now, and which failures it tolerates")
    .addHelpText("after", CHECK);
  for (const command of [set, check]) {
    command
      .argument("<policy|file>", "durability policy or configuration file")
      .option("--join <id>", "add this node as a member in the same step; repeatable", collectNodeName)
      .option("--remove <id>", "remove this member in the same step; repeatable", collectNodeName);
    addCommonOptions(command, "node whose certificate to use; the request goes to the leader").action(
      async (argument: string, _: unknown, self: Command) => {
        const options = self.opts<PolicyOptions>();
        const given = readPolicyArgument(argument);
        // Without --config, the file to apply also provides the node addresses.
        const useFileAsConfig = given.kind === "file" && self.getOptionValueSource("config") !== "cli";
        const effectiveOptions = useFileAsConfig ? { ...options, config: given.file } : options;
        await changePolicy(context, {
          given,
          argument,
          options: effectiveOptions,
          dryRun: command === check || options.dryRun === true,
        });
      },
    );
  }
}

function collectNodeName(id: string, before: readonly string[] = []): readonly string[] {
  return [...before, requireNodeName(id)];
}
