import { expect, test } from "vitest";
import { diffConfigs } from "../../../../src/admin_client/configuration/differences.js";
import { comparableValues } from "../../../../src/config/comparison.js";
import { loadConfig } from "../../../../src/config/load.js";
import { WITHHELD } from "../../../../src/config/redaction.js";

const node = (id: string, settings: Readonly<Record<string, string>> = {}, more = {}) => ({
  id,
  host: "10.0.0.1",
  postgres: { port: 5432, settings },
  ...more,
});

test("lists each value that differs, regardless of node order", () => {
  const file = { policy: "majority", nodes: [node("n1", { work_mem: "8MB" }), node("n2")] };
  expect(diffConfigs(file, { policy: "majority", nodes: [file.nodes[1], file.nodes[0]] })).toEqual([]);
  expect(diffConfigs(file, { policy: { at_least: 3 }, nodes: [node("n1", { jit: "off" }), node("n2")] })).toEqual([
    { path: "nodes.n1.postgres.settings.jit", file: null, in_force: '"off"' },
    { path: "nodes.n1.postgres.settings.work_mem", file: '"8MB"', in_force: null },
    { path: "policy", file: '"majority"', in_force: '{"at_least":3}' },
  ]);
});

test("a missing node is one difference, and a key unknown to another version is ignored", () => {
  const file = { nodes: [node("n1", {}, { added_later: true }), node("n2")] };
  expect(diffConfigs(file, { nodes: [node("n1"), node("n3")] })).toEqual([
    { path: "nodes.n2", file: "named", in_force: null },
    { path: "nodes.n3", file: null, in_force: "named" },
  ]);
});

test("a value that differs on every node is reported once", () => {
  const withWorkMem = (work_mem: string) => ({ nodes: [node("n1", { work_mem }), node("n2", { work_mem })] });
  expect(diffConfigs(withWorkMem("8MB"), withWorkMem("4MB"))).toEqual([
    { path: "postgres.settings.work_mem", file: '"8MB"', in_force: '"4MB"' },
  ]);
});

test("compares node names, settings and labels that contain dots", () => {
  const configWith = (labels: object, more: readonly object[] = []) => ({
    nodes: [{ id: "db.a", labels }, { id: "db.b" }, ...more],
  });
  expect(diffConfigs(configWith({ "topology.zone": "a" }, [{ id: "db.c" }]), configWith({}))).toEqual([
    { path: "nodes.db.c", file: "named", in_force: null },
    { path: "nodes.db.a.labels.topology.zone", file: '"a"', in_force: null },
  ]);
});

test("a value that may be secret is compared, but not shown", async () => {
  const valuesOf = async (secret: string, more = "") => {
    const commands = `{ archive: "put %p ${secret}", fetch: "get %p", list: ls, backup: "b ${secret}", restore: r }`;
    const text = `
      cluster: shop
      nodes: { n1: { host: 10.0.0.1, callbacks: { on_stop: "stop ${secret}" } }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3 } }
      policy: majority
      insecure: true
      callbacks: { on_role_change: "notify --bearer ${secret}" }
      postgres:
        hba: ["host all all 10.0.0.0/8 ldap ldapbasedn=dc ldapbindpasswd=${secret}"]
        settings: { app.licence: ${secret}, ssl_passphrase_command: "echo ${secret}", log_line_prefix: "${secret.length}" }
      ${more && `backup: { tool: command, commands: ${commands} }`}`;
    const read = await loadConfig({ file: "quorate.yaml", text, env: {}, secrets: "skip" });
    if (read.kind !== "loaded") throw new Error(JSON.stringify(read.problems));
    return comparableValues(read.config, String);
  };
  const file = await valuesOf("hunter22", "backup");
  const [changed, added] = [await valuesOf("hunter3", "backup"), await valuesOf("hunter3")].map((running) =>
    diffConfigs(file, running),
  );
  expect(JSON.stringify([changed, added])).not.toContain("hunter");
  const shown = Object.fromEntries(changed?.map(({ path, file }) => [path, JSON.parse(file ?? "")]) ?? []);
  expect(shown).toMatchObject({
    "backup.repository.archive": WITHHELD,
    "callbacks.on_role_change": WITHHELD,
    "nodes.n1.callbacks.on_stop": WITHHELD,
    "postgres.hba": [`host all all 10.0.0.0/8 ldap ${WITHHELD}`],
    "postgres.settings.app.licence": WITHHELD,
    "postgres.settings.ssl_passphrase_command": WITHHELD,
    "postgres.settings.log_line_prefix": "8",
  });
  expect(added).toContainEqual({ path: "backup", file: expect.stringContaining('"command"'), in_force: "null" });
});

async function valuesWith(postgres: string) {
  const nodes = [1, 2, 3].map((i) => `n${i}: { host: 10.0.0.${i} }`).join(", ");
  const text = `cluster: shop\nnodes: { ${nodes} }\npolicy: majority\ninsecure: true\npostgres: { ${postgres} }\n`;
  const read = await loadConfig({ file: "/etc/quorate.yaml", text, env: {}, secrets: "skip" });
  if (read.kind !== "loaded") throw new Error(JSON.stringify(read.problems));
  return comparableValues(read.config, String);
}

test("commit_guard is compared as a boolean with a sidecar of 0.5.0", async () => {
  const released = { nodes: ["n1", "n2", "n3"].map((id) => ({ id, postgres: { commit_guard: false } })) };
  expect(diffConfigs(await valuesWith("commit_guard: false"), released)).toEqual([]);
  expect(diffConfigs(released, await valuesWith("commit_guard: false"))).toEqual([]);
  expect(diffConfigs(await valuesWith(""), released)).toHaveLength(1);
  expect(diffConfigs(await valuesWith("commit_guard: auto"), released)).toHaveLength(1);
});

test.each([
  ["false", "false"],
  ["auto", '"auto"'],
])("commit_guard: %s differs from an unset key", async (value, file) => {
  expect(diffConfigs(await valuesWith(`commit_guard: ${value}`), await valuesWith(""))).toEqual([
    { path: "postgres.commit_guard", file, in_force: "null" },
  ]);
});
