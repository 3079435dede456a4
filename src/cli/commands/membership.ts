import type { Command } from "commander";
import { type Person, writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { whyNotDone } from "../../admin/ruleset/change.js";
import { type Asked, changeMembership, type Reported, type Verb } from "../../admin/ruleset/membership.js";
import { requireMaterialOf } from "../../admin/sidecars/certificates.js";
import { causeOf, exitCodeOf, NO_REASON } from "../../admin/sidecars/requests.js";
import { parseDuration } from "../../config/units.js";
import { isNodeName, NAME_RULE } from "../../core/ruleset/node_names.js";
import { PERSON } from "../arguments/confirmation.js";
import {
  addCommonOptions,
  CODES,
  type CommonOptions,
  NODE_OR_CERTIFICATE,
  requireConfig,
  requireNamed,
} from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const JOIN = {
  description: "make a node a member: its copy counts, it votes, and it may lead",
  text: `
Examples:
  quorate run -c quorate.yaml --node n4       on the new host, before or after the order: n4 waits for it, and has no data yet
  quorate join n4 -c quorate.yaml             lets n4 clone, and makes it a member as soon as it has caught up
  quorate join n4 -c quorate.yaml --wait 30m  waits up to 30 minutes for that; if the time is over, n4 goes on cloning:
                                              repeat the command

The configuration file of the new host names all nodes; the other files need not name the new node yet. At the end the
command prints what to write into all files. A member that was wiped becomes one again by itself. While the order waits,
Ctrl-C or quorate cancel takes it back. A name that is in no file, and that no node has heard of, is refused at once.`,
  wait: "5m",
};

const REMOVE = {
  description: "remove a member: its copy no longer counts, and no commit waits for it",
  text: `
Examples:
  quorate remove n3 -c quorate.yaml           whether n3 runs or not; its data is left alone
  quorate remove n3 --yes -c quorate.yaml     without the question that is asked on a terminal

A removed node gets no more data: stop its sidecar. A leader that is removed leaves office, and another member is elected.`,
  wait: "10s",
};

interface CohortOptions extends CommonOptions {
  readonly wait: string;
  readonly reason: string;
  readonly yes?: boolean;
}

export function registerJoin(program: Command, context: CliContext, person = PERSON): void {
  register(program, context, "join", JOIN, person);
}

export function registerRemove(program: Command, context: CliContext, person = PERSON): void {
  register(program, context, "remove", REMOVE, person);
}

function register(program: Command, context: CliContext, verb: Verb, help: typeof JOIN, person: Person): void {
  const command = program
    .command(verb)
    .argument(verb === "join" ? "[node]" : "<node>", "the node")
    .description(help.description)
    .option("--wait <duration>", "how long to wait for the nodes that the change needs", help.wait)
    .option("--reason <text>", "the reason, for the history", NO_REASON)
    .addHelpText("after", `${help.text}${CODES}`);
  if (verb === "remove") command.option("-y, --yes", "do not ask; without a terminal nothing is asked anyway");
  // An empty variable before `--node n1` must not remove n1.
  const flag = verb === "join" ? NODE_OR_CERTIFICATE : "the node whose certificate to use; the leader is asked";
  addCommonOptions(command, flag).action(async (argument: string | undefined, _: unknown, self: Command) => {
    const options = self.opts<CohortOptions>();
    const node = requireNamed(argument, options.node);
    const waitMs = parseDuration(options.wait);
    if (waitMs === undefined)
      throw new CommandFailed(EXIT.usage, "invalid_argument", `--wait ${options.wait}: write 30s, 5m or 0s`);
    if (!isNodeName(node))
      throw new CommandFailed(EXIT.usage, "invalid_node_id", `${node} is not a node id, such as n4; ${NAME_RULE}`);
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    const tls = await requireMaterialOf(context, config, options.node === node ? undefined : options.node);
    const cause = `${verb} ${node}: ${causeOf(context, options.reason)}`;
    const asked = { config, tls, verb, node, waitMs, cause };
    const outcome = await changeMembership(context, asked, options.yes === true, person);
    if (outcome === null) return context.exitWith(EXIT.interrupted);
    report(context, options, asked, outcome);
  });
}

function report(context: CliContext, { output }: CohortOptions, { verb, node }: Asked, outcome: Reported): void {
  const { ok, took_ms, next_step } = outcome;
  context.exitWith(outcome.refusal?.code === "member_unknown" ? EXIT.usage : exitCodeOf(outcome));
  if (output === "json") writeJson(context.stdout, { schema: `quorate.${verb}/1`, node, ...outcome });
  const done = verb === "join" ? `${node} is a member` : `${node} is no longer a member`;
  const said = ok ? `${done}, after ${took_ms} ms\nnext: ${next_step}` : whyNotDone(outcome);
  writeLines(output === "json" || !ok ? context.stderr : context.stdout, said);
}
