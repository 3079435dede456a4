import { commit } from "../commit.js";
import type { Evaluation } from "./evaluate.js";
import { isKill, type Kill } from "./expected_kills.js";
import { MUTANTS } from "./list.js";

function seedsText({ seeds }: Evaluation): string {
  if (seeds === null) return "";
  const { killing, ran } = seeds;
  return `${killing.length} of ${ran} seeds${killing.length === 0 ? "" : `, first ${killing[0]}`}`;
}

function resultText({ result, violated }: Evaluation): string {
  return violated === undefined ? result : `${result} ${violated}`;
}

/** Formats the test results for a mutant in one line. */
function by(evaluation: Evaluation): string {
  return `${evaluation.mutant.script}: ${resultText(evaluation)}${evaluation.seeds === null ? "" : `; ${seedsText(evaluation)}`}`;
}

export function formatRow(evaluation: Evaluation): string {
  return `${isKill(evaluation.result) ? "killed " : "ALIVE  "} ${evaluation.mutant.name.padEnd(48)} ${by(evaluation)}`;
}

export function formatCounts(evaluations: readonly Evaluation[]): string {
  const count = (kill: Kill) => evaluations.filter(({ result }) => result === kill).length;
  const alive = evaluations.filter(({ result }) => !isKill(result)).length;
  return `${count("invariant")} killed by an invariant, ${count("assertion")} by an assertion, ${count("trace")} only by a changed trace, ${alive} alive`;
}

/** The JSON of `mutantsShape` in test/simulation/json_shapes.ts. */
export function toJson(evaluations: readonly Evaluation[]) {
  return {
    schema: "quorate.mutants/1",
    mutants: evaluations.map((v) => ({ name: v.mutant.name, killed: isKill(v.result), by: by(v) })),
  };
}

/** Turns a citation such as `design/invariants.md#h5` into a link for the report in test/simulation/reports. */
function linkCitations(text: string): string {
  return text.replace(/(?<!\/)((?:docs|design)\/[\w/-]+\.md)#([\w-]+)/g, "[$2](../../../$1#$2)");
}

/** Formats the report as Markdown. */
export function formatReport(evaluations: readonly Evaluation[]): string {
  const lines = evaluations.map((evaluation) => {
    const { mutant } = evaluation;
    const cells = [
      mutant.name,
      linkCitations(mutant.why).replaceAll("|", "/"),
      mutant.script,
      resultText(evaluation),
      seedsText(evaluation),
    ];
    return `| ${cells.join(" | ")} |`;
  });
  return `# Mutants

Each [mutant](../README.md#mutants) removes one guard of the protocol. It is killed if its script fails a cluster-wide
check (\`invariant\`) or a local one (\`assertion\`), or has other events than expected (\`trace\`).

- command: \`npm run -s sim:mutants -- ${process.argv.slice(2).join(" ")}\`
- commit ${commit()}, Node ${process.version}
- ${evaluations.length} of ${MUTANTS.length} mutants ran: ${formatCounts(evaluations)}

| mutant | guard | script | result | random runs that fail |
|---|---|---|---|---|
${lines.join("\n")}
`;
}
