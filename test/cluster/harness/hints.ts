/** Runs the command of a hint as a user would: copied from the message, and pasted into a shell. */
import { spawnSync } from "node:child_process";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";
import { runProgram } from "../../../src/platform/run_program.js";
import { skipUnless } from "../../support/runner/skip.js";
import type { TestCluster } from "./cluster.js";
import type { CommandResult } from "./command.js";

export const NEEDS_PSQL = skipUnless(spawnSync("psql", ["--version"]).status === 0, "psql is not installed");

const DEADLINE_MS = 120_000;

/** The command is the rest of its line. */
export function commandIn(hint: string): string {
  const command = /\bquorate psql\b.*/.exec(hint)?.[0];
  if (command === undefined) throw new Error(`the hint names no quorate psql command: ${hint}`);
  return command;
}

export interface ShellOptions {
  readonly env?: NodeJS.ProcessEnv;
  readonly uid?: number;
  /** The standard input. */
  readonly input?: string;
}

export async function paste(
  { home }: Pick<TestCluster, "home">,
  command: string,
  { env, uid, input = "" }: ShellOptions = {},
): Promise<CommandResult> {
  const script = `node=$1 main=$2; quorate() { "$node" "$main" "$@"; }\n${command}`;
  const { code, stdout, stderr } = await runProgram(
    "bash",
    ["--norc", "-c", script, "hint", process.execPath, quorateCommand()],
    {
      cwd: home.dir,
      env: { PATH: process.env.PATH, QUORATE_CONFIG: home.config, ...env },
      user: uid === undefined ? undefined : { uid, gid: uid, drop: true },
      input,
      processGroup: true,
      timeoutMs: DEADLINE_MS,
    },
  );
  return { code, stdout, stderr };
}
