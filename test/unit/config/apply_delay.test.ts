import { expect, test } from "vitest";
import { applyDelayOf, formatApplyDelay } from "../../../src/config/apply_delay.js";
import { loadText } from "./config_text.js";

const delay = (value: string) => `postgres: { settings: { recovery_min_apply_delay: ${value} } }`;
const load = (n2: string, top = "") =>
  loadText(
    `cluster: shop\ninsecure: true\npolicy: majority\n${top}\nnodes:\n  n1: { host: 10.0.0.1 }\n  n3: { host: 10.0.0.3 }\n  n4: { host: 10.0.0.4 }\n  n2: { host: 10.0.0.2, ${n2} }\n`,
  );

test.each([
  ["4h", "4h"],
  ["1.5 min", "90s"],
  ["250", "250ms"],
  ["24d", "24d"],
])("an observer's delay of %s is %s", async (value, shown) => {
  const { config } = await load(`observer: true, ${delay(value)}`);
  expect(config?.nodes.map(applyDelayOf).filter(Boolean).map(formatApplyDelay)).toEqual([shown]);
});

test.each([
  ["on a member", delay("4h"), ""],
  ["at the top level", "observer: true", delay("4h")],
  ...["25d", "-1", "4H", "soon", '""'].map((value) => [`of ${value}`, `observer: true, ${delay(value)}`, ""]),
])("a delay %s is refused", async (_what, n2, top) => {
  expect(await load(n2 ?? "", top)).toMatchObject({
    config: null,
    lines: [expect.stringContaining("postgres.settings.recovery_min_apply_delay")],
  });
});
