import { commit } from "../commit.js";
import type { Verdict } from "./evaluate.js";
import { isKilled } from "./evaluate.js";
import { MUTANTS } from "./list.js";

function seedsText({ seeds }: Verdict): string {
  if (seeds === null) return "";
  const { killing, ran } = seeds;
  return `${killing.length} of ${ran} seeds${killing.length === 0 ? "" : `, first ${killing[0]}`}`;
}

/** Formats the test results for a mutant in one line. */
function by(verdict: Verdict): string {
  return `${verdict.mutant.script}: ${verdict.result}${verdict.seeds === null ? "" : `; ${seedsText(verdict)}`}`;
}

export function row(verdict: Verdict): string {
  return `${isKilled(verdict) ? "killed " : "ALIVE  "} ${verdict.mutant.name.padEnd(48)} ${by(verdict)}`;
}

/** The JSON of `mutantsShape` in test/sim/json_shapes.ts. */
export function toJson(verdicts: readonly Verdict[]) {
  return {
    schema: "quorate.mutants/1",
    mutants: verdicts.map((v) => ({ name: v.mutant.name, killed: isKilled(v), by: by(v) })),
  };
}

/** Turns a citation such as `docs/development/protocol.md#h5` into a link for the report in test/sim/reports. */
function linked(text: string): string {
  return text.replace(/(?<!\/)docs\/([\w-]+\.md)#([\w-]+)/g, "[$2](../../../docs/$1#$2)");
}

/** Formats the report as Markdown. */
export function tableOf(verdicts: readonly Verdict[]): string {
  const lines = verdicts.map((verdict) => {
    const { mutant, result } = verdict;
    const cells = [mutant.name, linked(mutant.why).replaceAll("|", "/"), mutant.script, result, seedsText(verdict)];
    return `| ${cells.join(" | ")} |`;
  });
  return `# Mutants

Each [mutant](../README.md#mutants) removes one guard of the protocol. It is killed if its script breaks an invariant (\`invariant\`) or has
other events than expected (\`trace\`), or if a random run of the simulator breaks an invariant.

- command: \`npm run -s sim:mutants -- ${process.argv.slice(2).join(" ")}\`
- commit ${commit()}, Node ${process.version}
- ${verdicts.length} of ${MUTANTS.length} mutants ran, ${verdicts.filter(isKilled).length} were killed

| mutant | guard | script | result | random runs that fail |
|---|---|---|---|---|
${lines.join("\n")}
`;
}
