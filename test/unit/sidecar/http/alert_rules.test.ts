import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import * as z from "zod";
import { errorsIn, resultLabels } from "./promql.js";

/** The schema of a rule file. Like Prometheus, it rejects unknown keys. */
const rule = z.strictObject({
  alert: z.string().regex(/^Quorate[A-Za-z]+$/),
  expr: z.string(),
  for: z
    .string()
    .regex(/^\d+[smh]$/)
    .optional(),
  labels: z.strictObject({ severity: z.enum(["critical", "warning"]) }),
  annotations: z.strictObject({ summary: z.string(), action: z.string() }),
});
const ruleFile = z.strictObject({ groups: z.array(z.strictObject({ name: z.string(), rules: z.array(rule) })) });

const { groups } = ruleFile.parse(
  parse(readFileSync(new URL("../../../../deploy/quorate.rules.yml", import.meta.url), "utf8")),
);
const rules = groups.flatMap((group) => group.rules);

describe("deploy/quorate.rules.yml", () => {
  test("has alerts with unique names", () => {
    expect(new Set(rules.map(({ alert }) => alert)).size).toBe(rules.length);
  });

  test.each(rules)("$alert uses only metrics and labels that a sidecar exports", ({ expr }) => {
    expect(errorsIn(expr)).toEqual([]);
  });

  test("annotations refer only to labels that the alert has", () => {
    for (const { expr, annotations } of rules) {
      for (const [, label = ""] of `${annotations.summary} ${annotations.action}`.matchAll(/\$labels\.(\w+)/g))
        expect(resultLabels(expr)).toContain(label);
    }
  });
});
