/** Assembles one Murphi program from the files in spec/, because the language has no imports. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "./tools.js";

export const SPEC = fileURLToPath(new URL("../../spec/", import.meta.url));

export interface Scenario {
  /** A file in spec/policies. */
  readonly policy: string;
  /** See spec/README.md#searches. */
  readonly search: "actions" | "concurrent" | "serial";
  readonly nodes: number;
  /** Including that of the first leader. */
  readonly terms: number;
  /** In all timelines together, including the first ruleset. */
  readonly records: number;
  readonly rulesets?: number;
  /** Competing attempts per term. */
  readonly attempts?: number;
  readonly wipes?: boolean;
  /** Nodes start from copies of their disks. */
  readonly moves?: boolean;
}

export function assemble(constants: Record<string, number | boolean>, files: readonly string[]): string {
  const declarations = Object.entries(constants).map(([name, value]) => `const ${name}: ${value};`);
  return [...declarations, ...files.map((file) => readFileSync(join(SPEC, file), "utf8"))].join("\n");
}

export function programOf(scenario: Scenario): string {
  const { policy, search, nodes, terms, records, rulesets = 1, attempts = 1, wipes = false } = scenario;
  const start = policy === "every" ? "start_every_policy" : "start";
  const rules = search === "actions" ? "actions" : "rounds";
  const bounds = { NODES: nodes, TERMS: terms, RECORDS: records, RULESETS: rulesets, ATTEMPTS: attempts };
  const searchFiles = ["common", start, rules, ...(scenario.moves ? ["moves"] : [])].map((name) => `search/${name}.m`);
  const files = ["sets.m", `policies/${policy}.m`, "quorate.m", ...searchFiles];
  return assemble({ ...bounds, WIPES: wipes, CONCURRENT: search !== "serial" }, files);
}

export function describeBounds({ nodes, terms, records, rulesets = 1, attempts = 1, wipes, moves }: Scenario): string {
  return [
    `${nodes} nodes, ${terms} terms, ${records} record${records === 1 ? "" : "s"}`,
    ...(rulesets > 1 ? [`${rulesets} rulesets`] : []),
    ...(attempts > 1 ? [`${attempts} attempts`] : []),
    ...(wipes ? ["wipes"] : []),
    ...(moves ? ["moves"] : []),
  ].join(", ");
}

/** The program in C, with the list of its invariants. */
export async function translate(directory: string, program: string, valueType: string): Promise<string> {
  writeFileSync(join(directory, "model.m"), program);
  const code = await run(directory, "murphi2c", ["--value-type", valueType, "model.m"]);
  const invariants = [...program.matchAll(/^invariant "(\w+)"/gm)].map(([, name]) => `X("${name}", ${name})`);
  return `${code}\n#define INVARIANTS(X) ${invariants.join(" ")}\n`;
}
