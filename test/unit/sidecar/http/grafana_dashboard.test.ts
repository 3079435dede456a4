import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { errorsIn, resultLabels } from "./promql.js";

const datasource = z.strictObject({ type: z.literal("prometheus"), uid: z.literal(`\${datasource}`) });
const common = {
  id: z.number(),
  title: z.string(),
  gridPos: z.strictObject({ x: z.number(), y: z.number(), w: z.number(), h: z.number() }),
};
const target = z.object({ refId: z.string(), expr: z.string(), legendFormat: z.string().default("") });
const panel = z.discriminatedUnion("type", [
  // Strict, because a collapsed row would contain panels that this test does not see.
  z.strictObject({ ...common, type: z.literal("row") }),
  z.object({
    ...common,
    type: z.enum(["stat", "timeseries", "state-timeline"]),
    description: z.string(),
    datasource,
    targets: z.array(target).min(1),
  }),
]);
const variables = z.tuple([
  z.object({ name: z.literal("datasource"), type: z.literal("datasource"), query: z.literal("prometheus") }),
  z.object({ name: z.literal("cluster"), type: z.literal("query"), datasource, query: z.string() }),
]);
const { panels, templating } = z
  .object({ panels: z.array(panel), templating: z.object({ list: variables }) })
  .parse(JSON.parse(readFileSync(new URL("../../../../deploy/quorate.grafana.json", import.meta.url), "utf8")));
const queries = panels.flatMap((p) => (p.type === "row" ? [] : p.targets.map((t) => ({ title: p.title, ...t }))));

describe("deploy/quorate.grafana.json", () => {
  test.each(queries)("$title, query $refId, uses exported metrics and labels of one cluster", (query) => {
    const expr = query.expr.replaceAll("$__rate_interval", "1m");
    expect(errorsIn(expr)).toEqual([]);
    for (const [, label] of query.legendFormat.matchAll(/\{\{\s*(\w+)\s*\}\}/g))
      expect(resultLabels(expr)).toContain(label);
    expect(expr).not.toMatch(/\b(quorate|process)_\w+\b(?!\{cluster="\$cluster")/);
  });

  test("the cluster variable lists the values of an exported label", () => {
    const [, metric = ""] = /^label_values\((\w+), cluster\)$/.exec(templating.list[1].query) ?? [];
    expect(resultLabels(metric)).toContain("cluster");
  });

  test("panels have unique identifiers and do not overlap", () => {
    expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length);
    const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
      Array.from({ length: w * h }, (_, i) => `${x + (i % w)},${y + Math.floor(i / w)}`),
    );
    expect(new Set(cells).size).toBe(cells.length);
  });
});

describe("the check of PromQL expressions", () => {
  test.each([
    ["max(quorate_primary) == ", "syntax error at 24"],
    ["quorate_primaries", "unknown metric quorate_primaries"],
    ['quorate_primary{member="n1"}', "unknown label member"],
    ["max by (member) (quorate_primary)", "unknown label member"],
    ["quorate_term and on (node) max(quorate_primary)", "unknown label node"],
    ["1 + 1", "no metric"],
  ])("rejects %s", (expr, error) => {
    expect(errorsIn(expr)).toEqual([error]);
  });

  test("tracks the labels that an aggregation or a join keeps", () => {
    expect(resultLabels("2 * max by (node) (quorate_term)")).toEqual(["node"]);
    expect(resultLabels("max(quorate_term)")).toEqual([]);
    expect(resultLabels("quorate_member_voter * on (node) quorate_term")).toEqual(["node"]);
    expect(resultLabels("quorate_member_voter and on (node) quorate_term")).toContain("member");
  });
});
