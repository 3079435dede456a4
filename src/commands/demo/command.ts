import { type Command, InvalidArgumentError, Option } from "commander";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import type { CliContext } from "../../cli/context.js";
import { printResult } from "../../cli/output/render.js";
import { hasPublicCode, withHint } from "../../core/failure.js";
import type { Policy } from "../../core/ruleset/policy.js";
import { destroyLocalCluster } from "../../local_cluster/cleanup.js";
import { findClusterDir } from "../../local_cluster/cluster_dir.js";
import { FAULTS } from "../../local_cluster/fault.js";
import { hasZones, parsePolicy } from "../../local_cluster/plan.js";
import { REGION_OPTIONS } from "./regions.js";
import { type DemoOptions, runDemo } from "./run_demo.js";

const NODES_MIN = 3;
const NODES_MAX = 7;

const EXAMPLES = `
Examples:
  quorate demo                          kill the leader of three nodes, fail over, and rejoin the old leader
  quorate demo --fault node             kill the whole node, not only PostgreSQL
  quorate demo --nodes 5 --policy at_least:3
  quorate demo --policy zones:2         kill the leader's zone, one of three
  quorate demo --witness --fault node   use two data nodes and a witness, which also tolerate one node failure
  quorate demo --regions                kill the home region, fail over to a second region, and switch back
  quorate demo --keep --dir ./mydemo    leave the cluster running for experiments
  quorate demo stop --dir ./mydemo      stop that cluster and remove its directory
  quorate demo -o json                  print one JSON object at the end, and progress to standard error

The demo uses only the loopback interface and one directory. Ctrl-C stops all processes and removes the directory.
Exit codes: 0 no data loss and complete cleanup, 1 otherwise, 130 interrupted.`;

/** `quorate demo` and `quorate demo stop`. */
export function registerDemo(program: Command, context: CliContext): void {
  const demo = program
    .command("demo")
    .description("demonstrate a failover under load on a local cluster, and check for data loss")
    .addHelpText("after", EXAMPLES)
    .option("--nodes <number>", `number of nodes, ${NODES_MIN} to ${NODES_MAX}`, parseNodeCount, NODES_MIN)
    .option(
      "--policy <policy>",
      "durability policy: majority, at_least:N, or zones:2 (two of three zones)",
      parsePolicyOption,
      "majority" as Policy,
    )
    .addOption(
      new Option("--fault <fault>", "what to kill: the leader's postmaster, or its whole node")
        .choices([...FAULTS])
        .default("postmaster"),
    )
    .option("--witness", "make the last node a witness, which stores only recent WAL", false)
    .addOption(
      new Option("--regions", "use two regions and a witness at a third site, and kill the whole home region")
        .conflicts(["nodes", "policy", "fault", "witness"])
        .default(false),
    )
    .option("--keep", "leave the cluster running at the end", false);
  addDirAndOutputOptions(demo, "empty or new directory for the cluster (default: a temporary directory)");
  // Accept an argument only to reject it with a hint. commander would just report "too many arguments".
  demo
    .usage("[options] [command]")
    .argument("[nothing]")
    .action((word: string | undefined, _: unknown, self: Command) => {
      if (word !== undefined)
        throw new CommandFailed(EXIT.usage, "unexpected_argument", unknownSubcommandMessage(word));
      const options = self.opts<DemoOptions>();
      if (options.regions) return runDemo({ ...options, ...REGION_OPTIONS }, context);
      const zone = hasZones(options.policy) && self.getOptionValueSource("fault") === "default";
      return runDemo(zone ? { ...options, fault: "zone" } : options, context);
    });

  const stop = demo.command("stop").description("stop a demo started with --keep, and remove its directory");
  addDirAndOutputOptions(stop, "directory of the demo").action((_: unknown, self: Command) =>
    // `demo` has the same two options, and commander assigns them to it even after `stop`.
    stopDemo(self.optsWithGlobals<{ readonly dir?: string; readonly output: "text" | "json" }>(), context),
  );
}

function addDirAndOutputOptions(command: Command, dir: string): Command {
  return command
    .option("--dir <directory>", dir)
    .addOption(new Option("-o, --output <format>", "output format").choices(["text", "json"]).default("text"));
}

function unknownSubcommandMessage(word: string): string {
  return withHint(
    `unknown command "quorate demo ${word}"`,
    "start the demo with `quorate demo`, or stop one with `quorate demo stop --dir DIRECTORY` (quorate demo " +
      "--help shows the options)",
  );
}

async function stopDemo(
  options: { readonly dir?: string; readonly output: "text" | "json" },
  context: CliContext,
): Promise<void> {
  if (options.dir === undefined)
    throw new CommandFailed(EXIT.usage, "missing_argument", "missing --dir", {
      hint: "specify the directory that `quorate demo --keep` printed",
    });
  const demoDir = await findClusterDir(options.dir).catch((error: unknown) => {
    throw hasPublicCode(error) ? new CommandFailed(EXIT.failed, error.code, error.message) : error;
  });
  const left = await destroyLocalCluster(demoDir);
  const json = { schema: "quorate.demo-stop/1", dir: demoDir.dir, left_behind: left };
  printResult(context, options, json, ({ dir }) => (left.length === 0 ? `stopped the demo and removed ${dir}` : ""));
  if (left.length > 0)
    throw new CommandFailed(EXIT.failed, "processes_left", `could not clean up: ${left.join("; ")}`, {
      hint: "stop these processes manually, then repeat the command",
    });
}

function parseNodeCount(text: string): number {
  const nodes = Number(text);
  if (Number.isInteger(nodes) && nodes >= NODES_MIN && nodes <= NODES_MAX) return nodes;
  throw new InvalidArgumentError(`Expected ${NODES_MIN} to ${NODES_MAX} nodes.`);
}

function parsePolicyOption(text: string): Policy {
  const policy = parsePolicy(text);
  if (policy !== null) return policy;
  throw new InvalidArgumentError(
    text.includes("zones")
      ? "The demo loses one of three zones, so the only supported zone policy is zones:2."
      : "Expected majority, at_least:2 or zones:2.",
  );
}
