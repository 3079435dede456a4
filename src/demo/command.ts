import { type Command, InvalidArgumentError, Option } from "commander";
import { writeLines } from "../admin/context.js";
import { CommandFailed, EXIT } from "../admin/errors.js";
import type { CliContext } from "../cli/context.js";
import { writeJson } from "../cli/output/render.js";
import type { Policy } from "../core/ruleset/policy.js";
import { endDemo } from "../local_cluster/ending.js";
import { FAULTS } from "../local_cluster/fault.js";
import { findHome } from "../local_cluster/home.js";
import { hasZones, parsePolicy } from "../local_cluster/plan.js";
import { DemoFailed } from "../local_cluster/waiting.js";
import { type DemoOptions, runDemo } from "./run_demo.js";

const NODES_MIN = 3;
const NODES_MAX = 7;

const EXAMPLES = `
Examples:
  quorate demo                          three nodes lose their leader, elect another one, and take the old one back
  quorate demo --fault node             the whole node dies, not only its Postgres
  quorate demo --nodes 5 --policy at_least:3
  quorate demo --policy zones:2         three zones lose one of them, with the leader in it
  quorate demo --witness --fault node   two copies of the data and a witness: one node may die all the same
  quorate demo --keep --dir ./mydemo    leaves it running, to try things by hand
  quorate demo stop --dir ./mydemo      ends a kept one, and removes its directory
  quorate demo -o json                  one object at the end; progress goes to standard error

Everything runs on loopback, in one directory. Ctrl-C ends all of it and leaves nothing behind.
Exit codes: 0 nothing was lost and nothing is left behind, 1 otherwise, 130 interrupted.`;

/** `quorate demo` and `quorate demo stop`. */
export function registerDemo(program: Command, context: CliContext): void {
  const demo = program
    .command("demo")
    .description("kill the leader of a local cluster under load, and count lost writes")
    .addHelpText("after", EXAMPLES)
    .option("--nodes <number>", `how many nodes, ${NODES_MIN} to ${NODES_MAX}`, readNodes, NODES_MIN)
    .option(
      "--policy <policy>",
      "majority, at_least:N copies, or zones:2 for copies in two of three zones",
      readPolicy,
      "majority" as Policy,
    )
    .addOption(
      new Option("--fault <fault>", "what is killed: the leader's postmaster, or its whole node")
        .choices([...FAULTS])
        .default("postmaster"),
    )
    .option("--witness", "the last node keeps the end of the log and no data", false)
    .option("--keep", "leave the cluster running at the end", false);
  addPlaceAndOutput(demo, "the directory for everything, empty or new (default: a temporary one)");
  // This argument exists only to be refused: commander would say "too many arguments" and not what to type.
  demo
    .usage("[options] [command]")
    .argument("[nothing]")
    .action((word: string | undefined, _: unknown, self: Command) => {
      if (word !== undefined) throw new CommandFailed(EXIT.usage, "unexpected_argument", strayWord(word));
      const options = self.opts<DemoOptions>();
      const zone = hasZones(options.policy) && self.getOptionValueSource("fault") === "default";
      return runDemo(zone ? { ...options, fault: "zone" } : options, context);
    });

  const stop = demo.command("stop").description("end a kept demo, and remove its directory");
  addPlaceAndOutput(stop, "the directory of the kept demo").action((_: unknown, self: Command) =>
    // `demo` has both options too, and commander gives it those that come after `stop`.
    stopDemo(self.optsWithGlobals<{ readonly dir?: string; readonly output: "text" | "json" }>(), context),
  );
}

function addPlaceAndOutput(command: Command, dir: string): Command {
  return command
    .option("--dir <directory>", dir)
    .addOption(
      new Option("-o, --output <format>", "text for people, json for programs")
        .choices(["text", "json"])
        .default("text"),
    );
}

function strayWord(word: string): string {
  return `quorate demo ${word}: there is no such command; run the demo with \`quorate demo\`, or end a kept one with \`quorate demo stop --dir DIRECTORY\` (quorate demo --help shows the options)`;
}

async function stopDemo(
  options: { readonly dir?: string; readonly output: "text" | "json" },
  context: CliContext,
): Promise<void> {
  if (options.dir === undefined)
    throw new CommandFailed(
      EXIT.usage,
      "missing_argument",
      "no demo is named; name the directory that `quorate demo --keep` printed with --dir",
    );
  const home = await findHome(options.dir).catch((error: unknown) => {
    throw error instanceof DemoFailed ? new CommandFailed(EXIT.failed, error.code, error.message) : error;
  });
  const left = await endDemo(home);
  if (options.output === "json")
    writeJson(context.stdout, { schema: "quorate.demo-stop/1", dir: home.dir, left_behind: left });
  else if (left.length === 0) writeLines(context.stdout, `the demo in ${home.dir} is stopped and removed`);
  if (left.length > 0)
    throw new CommandFailed(
      EXIT.failed,
      "processes_left",
      `left behind: ${left.join("; ")}; end these by hand and stop the demo again`,
    );
}

function readNodes(text: string): number {
  const nodes = Number(text);
  if (Number.isInteger(nodes) && nodes >= NODES_MIN && nodes <= NODES_MAX) return nodes;
  throw new InvalidArgumentError(`Write a number: the demo takes ${NODES_MIN} to ${NODES_MAX} nodes.`);
}

function readPolicy(text: string): Policy {
  const policy = parsePolicy(text);
  if (policy !== null) return policy;
  throw new InvalidArgumentError(
    text.includes("zones")
      ? "the demo has three zones, and loses one: write zones:2."
      : "Write majority, at_least:2 or zones:2.",
  );
}
