/** Selects the cluster tests that a CI run adds to the gate: those that the change affects, and a share of the others. */
import { hash } from "node:crypto";
import { basename, dirname } from "node:path";

/** Every file belongs to one share, and consecutive run numbers select consecutive shares. */
export const SHARES = 8;

/** A directory of the product affects the test directories with its name, or with the name given here. */
const TEST_DIRECTORY = new Map([
  ["packaging", "packages"],
  ["docker", "containers"],
  ["ansible", "hosts"],
  ["bin", "npm_package"],
  ["startup", "lifecycle"],
  ["supervision", "fencing"],
  ["tls", "security"],
  ["config", "configuration"],
]);

export interface Selection {
  /** From 1 to SHARES. */
  readonly share: number;
  readonly affected: readonly string[];
  /** The files of the share that are not affected. */
  readonly rotating: readonly string[];
  /** All selected files, in the order in which to start them. */
  readonly order: readonly string[];
}

/** All paths are relative to the root of the repository. */
export function select(tests: readonly string[], changed: readonly string[], run: number): Selection {
  const share = (run % SHARES) + 1;
  // A run may stop at a deadline, so the files that come last differ from run to run.
  const shuffled = tests.toSorted((a, b) => numberOf(`${run} ${a}`) - numberOf(`${run} ${b}`));
  const affected = shuffled.filter((test) => changed.some((path) => affects(path, test)));
  const rotating = shuffled.filter((test) => !affected.includes(test) && (numberOf(test) % SHARES) + 1 === share);
  // They alternate, so that a series of large changes does not displace the rotation.
  const order = shuffled.flatMap((_, i) => [affected[i] ?? [], rotating[i] ?? []].flat());
  return { share, affected, rotating, order };
}

/** Cluster tests start the bundled program, so their imports do not show which sources they test. */
function affects(path: string, test: string): boolean {
  if (path.endsWith(".test.ts")) return path === test;
  if (path.endsWith(".md")) return false;
  // A helper serves the tests beside it, or those beside its directory `harness`. The gate covers the shared harness.
  if (path.startsWith("test/")) return dirname(path).replace(/\/harness$/, "") === dirname(test);
  const directories = dirname(path).split("/");
  return directories.some((name) => (TEST_DIRECTORY.get(name) ?? name) === basename(dirname(test)));
}

/** Depends only on the text, so that a new file moves no other file to another share. */
function numberOf(text: string): number {
  return hash("sha256", text, "buffer").readUInt32BE();
}
