import { execFile } from "node:child_process";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import type * as z from "zod";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import type { benchCommandsShape } from "./json_schemas.js";
import { flag, integerFlag } from "./options.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Measures the CPU time of frequently used commands against a healthy local cluster. `--beside DIR` alternates them
 * with the commands of another version, given as a built checkout.
 */

type Result = z.output<typeof benchCommandsShape>;

const COMMANDS = [
  ["status"],
  ["explain"],
  ["history"],
  ["uri"],
  ["psql", "--", "-c", "select 1"],
  ["config", "check"],
  ["--help"],
  ["--version"],
] as const;

/** Prints the user and system CPU seconds of the command and its children, and discards its output. */
const TIMED = 'TIMEFORMAT="%3U %3S"; time "$@" > /dev/null 2>&1';

async function measure(bench: Bench): Promise<Result> {
  const rounds = integerFlag(bench.flags, "rounds", 1);
  const beside = flag(bench.flags, "beside");
  const programs = [quorateCommand(), ...(beside === "" ? [] : [join(resolve(beside), "bin/quorate.js")])];
  await startCluster(bench);
  const runs = COMMANDS.flatMap((args) => programs.map((entryPoint) => ({ entryPoint, args, ms: [] as number[] })));
  for (let round = 1; round <= rounds; round += 1) {
    bench.log(`round ${round} of ${rounds}`);
    for (const { entryPoint, args, ms } of runs) ms.push(await measureCpuMs(bench, [entryPoint, ...args]));
  }
  const medianOf = (entryPoint: string | undefined, args: readonly string[]) =>
    rounded(quantile(runs.find((run) => run.entryPoint === entryPoint && run.args === args)?.ms ?? [], 0.5) ?? 0, 0);
  return {
    schema: "quorate.bench/1",
    bench: "commands",
    machine: describeMachine(bench.binaries),
    settings: { rounds },
    summary: COMMANDS.map((args) => {
      const row = { command: args.join(" "), cpu_ms: medianOf(programs[0], args) };
      return beside === "" ? row : { ...row, beside_cpu_ms: medianOf(programs[1], args) };
    }),
  };
}

async function measureCpuMs({ home, signal }: Bench, command: readonly string[]): Promise<number> {
  const env: NodeJS.ProcessEnv = { ...process.env, QUORATE_CONFIG: home.config };
  // With this variable, Node.js loads all system certificates at startup.
  delete env.NODE_EXTRA_CA_CERTS;
  const { stderr } = await promisify(execFile)("bash", ["-c", TIMED, "bash", process.execPath, ...command], {
    env,
    signal,
  });
  const [user, system] = stderr.trim().split(" ").map(Number);
  return ((user ?? Number.NaN) + (system ?? Number.NaN)) * 1000;
}

function render({ summary }: Result): string {
  const line = ({ command, cpu_ms, beside_cpu_ms }: Result["summary"][number]) =>
    `  ${command.padEnd(22)} ${cpu_ms} ` +
    `ms${beside_cpu_ms === undefined ? "" : `, other version ${beside_cpu_ms} ms`}`;
  return ["median CPU time per command", ...summary.map(line)].join("\n");
}

await runBench({ rounds: "15", beside: "" }, measure, render);
