import type { Command } from "commander";
import { EXIT } from "../../admin/errors.js";
import { describeChangeFailure, exitCodeOf } from "../../admin/refusal.js";
import { DEFAULT_REASON, requestCause } from "../../admin/sidecars/requests.js";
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
import { changeMembership, type MembershipAction } from "./command/membership.js";
import type { MembershipJson } from "./schema.js";

const JOIN = {
  description: "add a node (replica) to the cluster as a voting member",
  text: `
Examples:
  quorate run -c quorate.yaml --node n4       on the new host, before or after the join: n4 starts empty and waits
  quorate join n4 -c quorate.yaml             clone n4, and add it as a member once it has caught up
  quorate join n4 -c quorate.yaml --wait 30m  wait up to 30 minutes; after a timeout the clone continues, and you can
                                              repeat the command

The configuration file on the new host must list all nodes; the other files need not list the new node yet. The command
finally prints what to add to all files. A wiped member rejoins automatically. Ctrl-C or quorate cancel cancels a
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
      .option("-y, --yes", "skip the confirmation prompt, which appears only on a terminal")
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

function formatMembershipChange(verb: "join" | "remove", json: MembershipJson): string {
  const { ok, node, took_ms, next_step, refusal, reason } = json;
  if (!ok) return describeChangeFailure({ refusal, reason });
  return `${node} is ${verb === "join" ? "now" : "no longer"} a member (took ${took_ms} ms)\nnext: ${next_step}`;
}
