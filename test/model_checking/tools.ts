import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const PROGRAMS = ["rumur", "murphi2c", "spin", "gcc"];
const OUTPUT_MAX_BYTES = 64 << 20;

export function missingPrograms(): string[] {
  return PROGRAMS.filter((program) => spawnSync("sh", ["-c", `command -v ${program}`]).status !== 0);
}

/** Returns the standard output. @throws Error with all output if the program fails. */
export function run(cwd: string, program: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { cwd, maxBuffer: OUTPUT_MAX_BYTES }, (error, stdout) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${error.message}${stdout}`));
    });
  });
}

export function createDirectory(parent = tmpdir()): string {
  return mkdtempSync(join(parent, "quorate-spec-"));
}

export function removeDirectory(directory: string): void {
  rmSync(directory, { recursive: true, force: true });
}
