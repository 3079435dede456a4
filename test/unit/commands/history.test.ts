import { describe, expect, test } from "vitest";
import { newestHistory } from "../../../src/admin_client/analysis/history.js";
import { registerHistory } from "../../../src/commands/history.js";
import { renderHistory } from "../../../src/commands/output/inspection_text.js";
import { UNKNOWN_OUTAGE } from "../../../src/core/status/outages.js";
import { type HistoryJson, historyShape } from "../../../src/json_output/inspection_schemas.js";
import { cli } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";

type TermJson = HistoryJson["terms"][number];

function term(termNumber: number, leader: string, change: Partial<TermJson> = {}): TermJson {
  return {
    term: termNumber,
    leader,
    at: `2026-01-01T00:00:0${termNumber}.250Z`,
    ended_at: null,
    lsn: "0/3000060",
    established: true,
    cause: "it was silent",
    founding: false,
    coordinator: "n3",
    recruited: ["n2", "n3"],
    started_unix_ms: 1,
    phases: { detect_ms: 12, recruit_ms: 34, promote_ms: 56, establish_ms: 78 },
    changes: [],
    ...change,
  };
}

function history(terms: readonly TermJson[], node = "n1"): HistoryJson {
  return historyShape.parse({ schema: "quorate.history/1", cluster: "shop", node, terms });
}

const NO_DETAILS = { founding: null, coordinator: null, recruited: null, started_unix_ms: null, phases: null };

describe("the text of the history", { tags: ["wording"] }, () => {
  test("has one line for each term and for each ruleset change in it", () => {
    const change = { number: [3, 1], state: "decided", cause: "policy", at: "2026-01-01T00:01:00.000Z" } as const;
    const lines = renderHistory(
      history([
        term(2, "n1", { founding: true, cause: "all are empty", lsn: null }),
        term(3, "n2", { changes: [{ ...change, number: [3, 1] }] }),
        term(4, "n1", { ...NO_DETAILS, established: false }),
      ]),
    ).split("\n");
    expect(lines).toHaveLength(5);
    expect(lines[0]).toMatch(
      /^term +leader +since \(UTC\) +LSN +suspected +recruited +promoted +established +by +cause$/,
    );
    expect(lines[1]).toMatch(/^2 +n1 +2026-01-01 00:00:02 +- .* bootstrap: all are empty$/);
    expect(lines[2]).toMatch(/^3 +n2 .* 0\/3000060 +12 ms +34 ms +56 ms +78 ms +n2,n3 +it was silent$/);
    expect(lines[3]).toMatch(/^ +2026-01-01 00:01:00 +ruleset 3\.1 decided: policy$/);
    expect(lines[4]).toMatch(/^4 +n1 .* - +- +- +\? +- +it was silent$/);
  });

  test("labels an adoption", () => {
    const lines = renderHistory(
      history([term(2, "n1", { founding: true, adopted: true, cause: "failover by an operator: by ada" })]),
    );
    expect(lines).toMatch(/ adopted: by ada$/);
  });

  test("reports a cluster that is not bootstrapped", () => {
    expect(renderHistory(history([]))).toMatch(/has not been bootstrapped/);
  });
});

describe("selection of the newest history", () => {
  const short = history([term(2, "n1")]);
  const long = history([term(2, "n1"), term(3, "n2")]);

  test("prefers the highest term, then the history with more details", () => {
    expect(newestHistory([short, long, short])).toBe(long);
    expect(newestHistory([history([term(3, "n2")]), long])).toBe(long);
    const notEstablished = history([term(2, "n1"), term(3, "n2", { ...NO_DETAILS, established: false })]);
    const withoutDetails = history([term(2, "n1"), term(3, "n2", NO_DETAILS)]);
    expect(newestHistory([notEstablished, withoutDetails])).toBe(withoutDetails);
    expect(newestHistory([withoutDetails, long])).toBe(long);
    const withoutLsn = history([term(2, "n1"), term(3, "n2", { lsn: null })]);
    expect(newestHistory([withoutLsn, long])).toBe(long);
  });

  test("ignores the outage that a node reports because it is cut off", () => {
    const since = (from_unix_ms: number) => ({ ...long, outages: [{ ...UNKNOWN_OUTAGE, from_unix_ms }] });
    const served = { ...long, outages: [] };
    expect(newestHistory([long, since(5), served])).toBe(served);
    expect(newestHistory([since(5), since(9), long])).toEqual(since(9));
  });

  test("returns null for no histories", () => expect(newestHistory([])).toBeNull());
});

describe("quorate history", () => {
  const run = (...args: string[]) => cli(["history", ...args], [registerHistory]);

  test("exits with 3 and prints the reason for each node if no sidecar responds", async () => {
    const { file, portOf } = await servedCluster();
    const { code, stdout, stderr } = await run("-c", file);
    expect({ code, stdout }).toEqual({ code: 3, stdout: "" });
    for (const id of ["n1", "n2", "n3"]) expect(stderr).toMatch(new RegExp(`^${id}: .*127.0.0.1:${portOf(id)}`, "m"));
  });

  test("exits with 1 if a sidecar responds but its PostgreSQL is not running", async () => {
    const { file, serve } = await servedCluster();
    await serve("n2", { history: () => Promise.reject(new Error("its Postgres does not run")) });
    const { code, stderr } = await run("-c", file);
    expect(code).toBe(1);
    expect(stderr).toMatch(/^n2: its Postgres does not run$/m);
  });

  test("prints the newest history; -n limits the terms, and --node selects a node", async () => {
    const { file, serve } = await servedCluster();
    await serve("n1", { history: async () => JSON.stringify(history([term(2, "n1")])) });
    await serve("n2", { history: async () => JSON.stringify(history([term(2, "n1"), term(3, "n2")], "n2")) });
    await serve("n3", { history: async () => "no JSON" });
    const all = historyShape.parse(JSON.parse((await run("-c", file, "-o", "json")).stdout));
    expect(all).toMatchObject({ node: "n2", terms: [{ term: 2 }, { term: 3 }] });
    expect((await run("-c", file, "-n", "1")).stdout).not.toMatch(/^2 /m);
    expect((await run("-c", file, "--node", "n1")).stdout).not.toMatch(/^3 /m);
    expect(await run("-c", file, "--node", "n3")).toMatchObject({ code: 1 });
    expect(await run("-c", file, "-n", "0")).toMatchObject({ code: 64, stdout: "" });
  });
});
