import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterConfig } from "../../../src/config/cluster_config.js";
import { loadConfig } from "../../../src/config/load.js";
import { formatProblem, type Problem } from "../../../src/config/problems.js";
import { tempDir } from "../../support/temp_dir.js";

/** The valid configuration that each accepted or rejected form modifies in one place. */
export const VALID_CONFIG = `cluster: shop
nodes:
  n1: { host: 10.0.0.1, labels: { zone: a } }
  n2: { host: 10.0.0.2, labels: { zone: b } }
  n3: { host: 10.0.0.3, labels: { zone: c } }
policy: majority
insecure: true
`;
export const N2 = "{ host: 10.0.0.2, labels: { zone: b } }";

export const ENV = { ADDRESS: "10.9.9.9", EMPTY: "", PORT: "7099", TRICKY: `\${PORT}`, WORDS: "a b", HOME: "/home/me" };

export interface Loaded {
  readonly config: ClusterConfig | null;
  /** Problems or warnings as printed, without the directory. */
  readonly lines: readonly string[];
  readonly locations: readonly string[];
  readonly directory: string;
}

/** Where a problem is reported: `7:3 policy.at_least`, or `7:3` if it concerns no key. */
export function locationOf({ line, column, path }: Problem): string {
  return `${line}:${column} ${path}`.trimEnd();
}

export async function loadText(text: string | Uint8Array, directory?: string): Promise<Loaded> {
  const dir = directory ?? (await tempDir());
  const file = join(dir, "quorate.yaml");
  await writeFile(file, text);
  const result = await loadConfig({ file, env: ENV, secrets: "skip" });
  const problems = result.kind === "refused" ? result.problems : result.warnings;
  return {
    config: result.kind === "loaded" ? result.config : null,
    lines: problems.map((problem) => formatProblem(problem).replaceAll(`${dir}/`, "")),
    locations: problems.map(locationOf),
    directory: dir,
  };
}
