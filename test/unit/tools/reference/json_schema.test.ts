import { readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { parse, parseDocument } from "yaml";
import * as z from "zod";
import { loadConfig } from "../../../../src/config/load.js";
import { configurationKeys } from "../../../../tools/reference/configuration.js";
import { annotatedSchema } from "../../../../tools/reference/json_schema.js";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..");
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");
const published = z.fromJSONSchema(JSON.parse(read("docs/reference/quorate.schema.json")));
const accepts = (yaml: string) => published.safeParse(parse(yaml, { merge: true })).success;

const BASE = `
cluster: shop
policy: majority
insecure: true
nodes:
  n1: { host: 10.0.0.1, labels: { zone: a } }
  n2: { host: 10.0.0.2, labels: { zone: b } }
  n3: { host: 10.0.0.3, labels: { zone: c } }
`;

/** BASE with one key set to a YAML value. */
function withKey(path: string, value: string, base = BASE): string {
  const document = parseDocument(base);
  document.setIn(path.split("."), parse(value));
  return document.toString();
}

async function loader() {
  const directory = await mkdtemp(join(tmpdir(), "quorate-test-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, "quorate.yaml");
  return async (yaml: string) => {
    await writeFile(file, yaml);
    return loadConfig({ file, env: { PORT: "5433" }, secrets: "skip" });
  };
}

/** The complete configurations in the README and the manual. */
function examplesInManual(): readonly string[] {
  const pages = readdirSync(join(ROOT, "docs"), { recursive: true, encoding: "utf8" }).filter((name) =>
    name.endsWith(".md"),
  );
  return ["README.md", ...pages.map((name) => join("docs", name))]
    .flatMap((page) => [...read(page).matchAll(/^( *)```yaml\n([\s\S]*?)^\1```/gm)])
    .map(([, indent = "", block = ""]) => block.replace(new RegExp(`^${indent}`, "gm"), ""))
    .filter((block) => ["cluster", "nodes", "policy"].every((key) => new RegExp(`^${key}:`, "m").test(block)));
}

describe("the JSON Schema of quorate.yaml", () => {
  test("accepts the example configurations", () => {
    const examples = [read("deploy/docker/quorate.yaml"), ...examplesInManual()];
    expect(examples.length).toBeGreaterThan(1);
    expect(examples.filter((example) => !accepts(example))).toEqual([]);
  });

  test.for([
    ["timings.detect", "1.5 s"],
    ["timings.detect", "1m"],
    ["rejoin.max_rate", "1.5 MiB/s"],
    ["rejoin.max_rate", "Unlimited"],
    ["rejoin.keep_wal", "10G"],
    ["postgres.port", "5_432"],
    ["postgres.port", `\${PORT}`],
    ["postgres.locale", `\${LOCALE:-C}`],
    ["postgres.settings", "{ max_connections: 200, jit: false, work_mem: 8MB }"],
    ["postgres.hba", "host all all 10.0.0.0/8 scram-sha-256"],
    ["postgres.hba", "[host all all 10.0.0.0/8 scram-sha-256]"],
    ["log.level", "WARNING"],
    ["founded", "Yes"],
    ["backup", "{ tool: pgbackrest, repository: { path: /backup }, schedule: off, options: { process-max: 4 } }"],
    ["cluster", "2026"],
    ["x-node", "{ port: 7433 }"],
    ["nodes.n1", "10.0.0.1"],
    ["nodes.n1", "[fe80::1]"],
    ["nodes.n1.labels.rack", "7"],
    ["nodes.n1.postgres.port", "5433"],
    ["policy", "at_least:2"],
    ["policy", "zones:2"],
    ["policy", "other_zone"],
    ["policy", "{ at_least: 2 }"],
    ["policy", "{ at_least: { copies: 2, of: [n1, n2, n3] } }"],
    ["policy", "{ weight: { n1: 1, n2: 1, n3: 1 }, at_least: 2 }"],
    ["policy", "{ all: [majority, { any: [{ zones: 2 }, { spread: zone, at_least: 3 }] }] }"],
    ["policy", "{ leaders: { n1: majority, n2: { at_least: 1, of: { other: zone } }, n3: majority } }"],
  ] as const)("accepts %s: %s, like the configuration reader", async ([path, value]) => {
    const load = await loader();
    expect(await load(withKey(path, value))).toMatchObject({ kind: "loaded" });
    expect(accepts(withKey(path, value))).toBe(true);
  });

  test.for([
    ["polcy", "majority"],
    ["postgres.prot", "5432"],
    ["nodes.n1.hots", "10.0.0.1"],
    ["nodes.n1.http.prot", "8008"],
    ["nodes.n1", "{ port: 7433 }"],
    ["nodes", "{}"],
    ["witness", "true"],
    ["port", "70000"],
    ["timings.detect", "1500"],
    ["timings.detect", "1M"],
    ["rejoin.max_rate", "100Mb"],
    ["log.level", "verbose"],
    ["policy", "majorty"],
    ["policy", "{ all: [majority, { at_leest: 2 }] }"],
  ] as const)("rejects %s: %s, like the configuration reader", async ([path, value]) => {
    const load = await loader();
    expect(await load(withKey(path, value))).toMatchObject({ kind: "refused" });
    expect(accepts(withKey(path, value))).toBe(false);
  });
});

/** BASE with the keys that the section of this key requires. */
function baseFor(path: string): string {
  const [section = "", key] = path.split(".");
  if (section === "regions") return withKey(section, "{ home: a }", BASE.replaceAll("zone:", "region:"));
  if (section !== "backup" && section !== "restore_from") return BASE;
  const location = "repository: { s3: { bucket: far, region: r } }";
  if (key === "second") return withKey("backup.second", `{ ${location} }`, baseFor("backup"));
  const writing = section === "backup" ? ", archive: a %p, backup: b" : "";
  return key === "commands"
    ? withKey(section, `{ tool: command, commands: { fetch: f %p, list: l, restore: r${writing} } }`)
    : withKey(section, "{ tool: pgbackrest, stanza: s, repository: { s3: { bucket: b, region: r } } }");
}

test("writing a documented default changes nothing", async () => {
  const load = await loader();
  const defaults = configurationKeys(annotatedSchema()).flatMap(({ path, scope, schema: { keyDefault } }) =>
    typeof keyDefault === "object" && "value" in keyDefault
      ? [{ path: scope === "node" ? `nodes.n1.${path}` : path, value: String(keyDefault.value) }]
      : [],
  );
  expect(defaults.length).toBeGreaterThan(10);
  // BASE needs `insecure: true`.
  for (const { path, value } of defaults.filter(({ path }) => path !== "insecure")) {
    const base = baseFor(path);
    const implicit = await load(base);
    expect(implicit.kind, path).toBe("loaded");
    const explicit = await load(withKey(path, value, base));
    expect(explicit, path).toMatchObject({ ...implicit, warnings: expect.anything() });
  }
});
