import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createDirectory, run } from "./tools.js";

/**
 * Checks a program with Rumur's own verifier, which also detects values out of range.
 * @returns the number of states. @throws Error with the counterexample if there is one.
 */
export async function countWithRumur(parent: string, program: string): Promise<number> {
  const directory = createDirectory(parent);
  writeFileSync(join(directory, "model.m"), program);
  await run(directory, "rumur", ["--threads", "1", "--deadlock-detection", "off", "-o", "model.c", "model.m"]);
  const atomics = process.arch === "x64" ? "-mcx16" : "-latomic";
  await run(directory, "gcc", ["-std=c11", "-O1", "-o", "verifier", "model.c", atomics, "-lpthread"]);
  return Number(/(\d+) states, \d+ rules fired/.exec(await run(directory, "./verifier", []))?.[1]);
}
