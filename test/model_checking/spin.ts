/** Searches a Murphi program with Spin (spec/README.md#checkers). */
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SPEC, translate } from "./model.js";
import { createDirectory, run } from "./tools.js";

const STATE_BYTES = "-DSTATE_BYTES=256";
const MEMORY_MAX_MB = 12_000;
const DEPTH_MAX = 1_000_000;

export interface SearchResult {
  readonly states: number;
  /** Null only if every reachable state was checked. */
  readonly counterexample: { readonly violated: readonly string[]; readonly steps: readonly string[] } | null;
}

export class Spin {
  /** @param directory Has Spin's compiled verifier, which is the same for all programs. */
  private constructor(private readonly directory: string) {}

  static async build(directory: string): Promise<Spin> {
    copyFileSync(join(SPEC, "checker/search.pml"), join(directory, "search.pml"));
    // Spin must keep the variable `state`, although only C code reads it.
    await run(directory, "spin", [STATE_BYTES, "-o1", "-o2", "-a", "search.pml"]);
    await run(directory, "gcc", ["-O2", "-w", "-DSAFETY", "-DNOREDUCE", `-DMEMLIM=${MEMORY_MAX_MB}`, "-c", "pan.c"]);
    return new Spin(directory);
  }

  /** @throws Error if the search ends without a counterexample and is incomplete. */
  async search(program: string): Promise<SearchResult> {
    const directory = createDirectory(this.directory);
    const code = await translate(directory, program, "int8_t");
    writeFileSync(join(directory, "model.c"), code + listsOf(program, code));
    const sources = [join(SPEC, "checker/search.c"), "../pan.o"];
    await run(directory, "gcc", ["-O2", "-w", "-fshort-enums", "-I.", STATE_BYTES, "-o", "pan", ...sources]);
    const output = await run(directory, "./pan", ["-n", "-w20", `-m${DEPTH_MAX}`]);
    // The state before the start is not one of the model.
    const states = Number(/(\S+) states, stored/.exec(output)?.[1]) - 1;
    if (output.includes("assertion violated")) {
      const trail = await run(directory, "./pan", ["-S"]);
      const lines = (prefix: string) => [...trail.matchAll(new RegExp(`^${prefix} (.*)$`, "gm"))].map((m) => `${m[1]}`);
      return { states, counterexample: { violated: lines("violated"), steps: lines("step") } };
    }
    if (!(states > 0) || !output.includes("errors: 0") || /not completed|too small/.test(output))
      throw new Error(`could not complete the search:\n${output}`);
    return { states, counterexample: null };
  }
}

/** The program's variables and rules, as spec/checker/search.c expects them. */
function listsOf(program: string, code: string): string {
  const variables = [...program.matchAll(/^(?:var|) {1,2}(\w+): array/gm)].map(([, name]) => `X(${name})`);
  const rules = [...code.matchAll(/^void (rule|startstate)_(\w+)\((.*)\) \{$/gm)].map(([, kind, name, signature]) => {
    const parameters = [...`${signature}`.matchAll(/\w (\w+)/g)].map((m) => `${m[1]}`);
    const passed = parameters.map((_, i) => `a[${i}]`).join(", ");
    const format = ["step", name, ...parameters.map((parameter) => `${parameter}=%d`)].join(" ");
    const rule = `(struct rule){"${format}\\n", may_${name}, run_${name}, {${parameters.join(", ")}}}`;
    return {
      functions:
        `static int may_${name}(const int *a) { return ${kind === "rule" ? `guard_${name}(${passed})` : 1}; }\n` +
        `static void run_${name}(const int *a) { ${kind}_${name}(${passed}); }`,
      listing: `${parameters.map((p) => loopOver(program, p)).join(" ")} add_rule(${kind === "startstate"}, ${rule});`,
    };
  });
  return [
    `#define VARIABLES(X) ${variables.join(" ")}`,
    ...rules.map(({ functions }) => functions),
    `static void list_rules(void) {\n${rules.map(({ listing }) => listing).join("\n")}\n}\n`,
  ].join("\n");
}

function loopOver(program: string, parameter: string): string {
  const declarations = [...program.matchAll(/^ *ruleset (.*?) do/gm)].flatMap((m) => `${m[1]}`.split("; "));
  const types = new Set(declarations.filter((d) => d.startsWith(`${parameter}: `)));
  if (types.size !== 1) throw new Error(`rule parameter ${parameter} must have the same type in all rules`);
  const type = `${[...types][0]}`.slice(parameter.length + 2);
  const range = type.includes("..") ? type : new RegExp(`^  ${type}: (.*?);`, "m").exec(program)?.[1];
  const [first, last] = `${range}`.split("..");
  return `for (int ${parameter} = ${first}; ${parameter} <= ${last}; ${parameter}++)`;
}
