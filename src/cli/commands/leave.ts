import type { Command } from "commander";
import { requireNode, WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { type Answerer, writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { type LeaveCluster, type LeaveSettings, leaveNode } from "../../admin/node/leave.js";
import type { LeaveJson } from "../../api/operation_schemas.js";
import { terminalAnswerer } from "../arguments/confirmation.js";
import {
  addOutputOption,
  type CommonOptions,
  namedOnce,
  PASSFILE_LINE,
  requireConfig,
  warnOfPassword,
} from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  sudo quorate leave --dry-run                what it would do, and what stands in the way; the node stays as it is
  quorate pause                               first: no other node becomes the leader meanwhile
  sudo quorate leave                          on the host of the leader, once its sidecar is stopped: a plain primary
  sudo quorate leave --standby 'host=10.0.0.1 user=standby passfile=/var/lib/postgresql/standby.pgpass'
                                              on each other host: a plain standby of it. The file belongs to Postgres'
                                              user, has mode 600, and holds a line ${PASSFILE_LINE}

The data stays where it is. The configuration that Postgres reads gets the settings and the lines for clients that were in
force, and a copy of each changed file is kept. What the sidecars made in the database goes.

The primary must have every commit that was acknowledged. So the sidecars of the others answer meanwhile, or as many of
them as it takes to be sure.

With --dry-run a stopped primary is started once behind a shut door, as its sidecar does, and stopped again: only that shows where
its log ends.

Exit codes: 0 done, 1 failed (the message says what to do), 4 refused, the node is as it was.`;

const PASSFILE = `write passfile=FILE instead, with a line ${PASSFILE_LINE} in that file, which Postgres' user owns (mode 600)`;

type LeaveOptions = CommonOptions & LeaveSettings;

export function registerLeave(leave: LeaveCluster, answerer: Answerer = terminalAnswerer()) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("leave")
      .argument("[node]", "the node (default: the one of this host)")
      .description("make a plain Postgres of the data of the node of this host, without Quorate")
      .option("--standby [conninfo]", "a standby of the plain primary, which it finds by these words of libpq")
      .option("--dry-run", "say what would happen, and leave the node as it is")
      .option("-y, --yes", "do not ask; needed without a terminal")
      .option("-c, --config <file>", WHICH_CONFIG)
      .option("--node <id>", "the same as the argument")
      .addHelpText("after", EXAMPLES);
    addOutputOption(command).action(async (named: string | undefined, _: unknown, self: Command) => {
      const options = self.opts<LeaveOptions>();
      requireConninfo(options);
      if (typeof options.standby === "string") warnOfPassword(context, "--standby", options.standby, PASSFILE);
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = requireNode(context, config, namedOnce(named, options.node));
      report(context, options, await leaveNode({ context, config, node, options, leave }, answerer));
    });
  };
}

/** `--standby n2` would take the node's name for the connection. */
function requireConninfo({ standby }: LeaveOptions): void {
  if (standby === undefined || standby === true || /^\s*(\w+\s*=|postgres(ql)?:\/\/)/.test(standby)) return;
  throw new CommandFailed(
    EXIT.usage,
    "invalid_argument",
    `--standby ${standby}: write it as libpq reads it, such as 'host=10.0.0.1 user=standby'; to name the node, write it first`,
  );
}

function report(context: CliContext, { output }: LeaveOptions, json: LeaveJson): void {
  const { ok, node, as, timeline, kept, next_steps, refusal, plan } = json;
  context.exitWith(ok ? EXIT.done : EXIT.refused);
  if (output === "json") writeJson(context.stdout, json);
  const said =
    refusal !== null
      ? `refused, ${node} is as it was: ${refusal.reason}; next: ${refusal.next_step}`
      : plan !== null
        ? [`${node} can become a plain ${as}. quorate leave would`, ...numbered(plan), "nothing was done"].join("\n")
        : [
            `${node} is a plain ${as}, on timeline ${timeline}`,
            ...(kept.length === 0
              ? []
              : ["what stood in the files that were changed:", ...kept.map((path) => `  ${path}`)]),
            "next:",
            ...numbered(next_steps),
          ].join("\n");
  writeLines(output === "json" || !ok ? context.stderr : context.stdout, said);
}

function numbered(steps: readonly string[]): readonly string[] {
  return steps.map((step, i) => `  ${i + 1}. ${step}`);
}
