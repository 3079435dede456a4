import { join } from "node:path";
import { childEnvironment } from "../../platform/process/child_environment.js";
import { type ProgramOptions, type ProgramResult, runProgram } from "../../platform/process/run_program.js";
import type { Binaries } from "./binaries.js";

/** Runs `postgres --single`, by default in the data directory. A newline would end `sql`, so it is sent as one line. */
export function runSingleUser(
  { binaries, dataDir, user }: { readonly binaries: Binaries; readonly dataDir: string } & Pick<ProgramOptions, "user">,
  { database = "template1", args = [] as readonly string[], sql = "" },
  options: ProgramOptions,
): Promise<ProgramResult> {
  const input = sql && `${sql.replaceAll("\n", " ")}\n`;
  const run = { user, cwd: dataDir, env: childEnvironment(process.env), input, ...options };
  return runProgram(join(binaries.binDir, "postgres"), ["--single", "-D", dataDir, ...args, "--", database], run);
}
