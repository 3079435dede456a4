import { expect, test } from "vitest";
import { loadConfig } from "../../../src/config/load.js";
import { PROBLEMS_MAX } from "../../../src/config/problems.js";
import { YAML_LIMITS } from "../../../src/config/yaml_limits.js";
import { parsePatroniText } from "../../../src/features/adoption/command/patroni/documents.js";
import { parseDocumentText } from "../../../src/features/settings/text/document.js";

const BASE = "cluster: shop\npolicy: majority\nsingle_node: true\nnodes: { n1: 127.0.0.1 }\n";
const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => line(i)).join("\n");
const settings = (count: number) => `postgres:\n  settings:\n${lines(count, (i) => `    a.b${i}: 1`)}\n# end\n`;
const hba = (count: number, line: string) => `postgres:\n  hba:\n${lines(count, () => `    - ${line}`)}`;

/** CPU time does not depend on the load. Work that is quadratic in these inputs takes far longer. */
async function problemsOf(text: string) {
  const before = process.threadCpuUsage();
  const result = await loadConfig({ file: "quorate.yaml", text: BASE + text, env: {}, secrets: "skip" });
  expect(process.threadCpuUsage(before).user).toBeLessThan(5_000_000);
  return result.kind === "refused" ? result.problems : [];
}

test.each([
  ["settings", settings(20_000), YAML_LIMITS.keys],
  ["unknown keys", lines(80_000, (i) => `k${i}: 1`), YAML_LIMITS.keys],
  ["duplicate keys", lines(100_000, () => "a: 1"), YAML_LIMITS.keys],
  ["keys in braces", `a: { ${lines(80_000, (i) => ` k${i}: 1,`)} }`, YAML_LIMITS.keys],
  ["nested brackets", `a: ${"[".repeat(400_000)}`, YAML_LIMITS.depth],
  ["nested lists", `a:\n${"- ".repeat(400_000)}`, YAML_LIMITS.depth],
  ["closing brackets", "]".repeat(900_000), YAML_LIMITS.tokens],
  ["hba lines", hba(15_000, "x"), YAML_LIMITS.tokens],
  ["pasted lines", `postgres:\n  hba: |\n${lines(150_000, () => "   x")}`, YAML_LIMITS.tokens],
  ["aliases", `x-a: &a 1\nx-b: [${"*a,".repeat(9000)}]`, YAML_LIMITS.aliases],
])("a file with too many %s is refused with the limit", async (_, text, limit) => {
  const named = new RegExp(`\\b${limit}\\b`);
  expect((await problemsOf(text)).map(({ message }) => message)).toEqual([expect.stringMatching(named)]);
  expect(() => parseDocumentText("settings.yaml", text)).toThrow(named);
  expect(() => parsePatroniText("patroni.yml", text)).toThrow(named);
});

test.each([
  ["hba lines", hba(9000, "x")],
  ["pasted hba lines", `postgres:\n  hba: |\n${lines(30_000, (i) => `   x${i}`)}`],
  ["unknown keys", lines(990, (i) => `${"k".repeat(200)}${i}: &a${i} [1, 2, 3, 4, 5, 6, 7, 8, 9]`)],
  ["duplicate keys", lines(990, () => "a: 1")],
])("only the first of many invalid %s are reported", async (_, text) => {
  expect((await problemsOf(text)).length).toBe(PROBLEMS_MAX);
});

test.each([" ", "a", "1", ":", "-", "${"])("a long run of %j is checked in linear time", async (unit) => {
  const run = unit.repeat(200_000);
  for (const text of [
    hba(1, `"host ${run}\\n"`),
    `postgres: { ident: ["a ${run}\\n"] }`,
    `timings: { detect: "1${run}x" }`,
    `log: { postgres: "1${run}x" }`,
    `tls: { "${run}x": 1 }`,
  ])
    expect(await problemsOf(text)).not.toEqual([]);
});

test("a file within the limits is accepted", async () => {
  expect(await problemsOf(settings(YAML_LIMITS.keys))).toEqual([]);
  expect(await problemsOf(hba(5000, "host all all 10.0.0.0/8 scram-sha-256"))).toEqual([]);
});

test.for([
  ["founded:true", /space after the colon/],
  ["postgres:\n  settings:\n    log_line_prefix: %m", /single quotes/],
  ['postgres:\n  settings:\n    search_path: "$user", public', /single quotes/],
] as const)("the hint for %j names the mistake", { tags: ["wording"] }, async ([text, hint]) => {
  expect((await problemsOf(`${text}\n`)).map(({ message }) => message)).toEqual([expect.stringMatching(hint)]);
});
