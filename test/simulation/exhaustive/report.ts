import { commit } from "../commit.js";
import type { Scenario } from "./scenario.js";
import type { SearchResult } from "./search.js";

export interface ScenarioResult {
  readonly scenario: Scenario;
  readonly result: SearchResult;
}

/** Only `complete` passes. A search that reaches no acknowledged write proves nothing. */
export function outcomeOf({ violation, complete, reached }: SearchResult) {
  if (violation !== null) return "BROKEN";
  if (!complete) return "INCOMPLETE";
  return reached.some((fact) => fact.startsWith("acknowledged")) ? "complete" : "VACUOUS";
}

export function formatSummary(all: readonly ScenarioResult[]): string {
  const count = (outcome: string) => all.filter(({ result }) => outcomeOf(result) === outcome).length;
  const states = all.reduce((sum, { result }) => sum + result.states, 0);
  return (
    `${all.length} searches, ${count("complete")} complete, ${states} states, ${count("BROKEN")} invariant ` +
    "violations"
  );
}

/** The report in Markdown. */
export function formatReport(all: readonly ScenarioResult[]): string {
  const rows = all.map(({ scenario: { name, description, termMax, writes, crashes, attempts }, result }) => {
    const cells = [
      name,
      description,
      termMax,
      writes,
      crashes,
      attempts,
      result.states,
      result.transitions,
      result.depth,
    ];
    return `| ${cells.join(" | ")} | ${outcomeOf(result)} |`;
  });
  return `# Exhaustive search

The [search](../README.md#exhaustive-search) visits the states that three nodes can reach within small bounds, and checks the invariants of the
protocol in each.

- command: \`npm run -s sim:exhaustive -- ${process.argv.slice(2).join(" ")}\`
- commit ${commit()}, Node ${process.version}
- ${formatSummary(all)}

| scenario | description | highest term | writes | crashes | attempts | states | transitions | depth | result |
|---|---|---|---|---|---|---|---|---|---|
${rows.join("\n")}
`;
}
