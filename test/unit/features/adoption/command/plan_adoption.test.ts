import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { loadConfig } from "../../../../../src/config/load.js";
import { formatAdoptionConfig } from "../../../../../src/features/adoption/command/plan_adoption.js";
import { buildAdoptionPlan } from "../../../../../src/features/adoption/service/plan.js";
import { tempDir } from "../../../../support/temp_dir.js";

const FACTS = {
  version: "15.20",
  data_directory: "/var/lib/postgresql/15/main",
  port: 5433,
  in_recovery: false,
  patroni_dynamic: null,
  named_standbys: [],
  ident: "# MAPNAME SYSTEM-USERNAME PG-USERNAME\n",
  hba: "# a comment\nlocal all postgres peer\n\nhost all all 10.0.0.0/8 md5\n",
  standbys: ["10.0.0.2", "10.0.0.3"],
  standby_slots: ["db2", "db3"],
  logical_slots: ["cdc"],
  local_users: ["cron"],
  idle_slots: ["old_standby"],
};

test("the configuration generated for a Debian cluster keeps supported settings and lists the rest", async () => {
  const plan = buildAdoptionPlan(FACTS, [
    { name: "DateStyle", value: "ISO, DMY" },
    { name: "shared_preload_libraries", value: "pg_stat_statements" },
    { name: "wal_level", value: "replica" },
    { name: "log_temp_files", value: "-1" },
    { name: "archive_command", value: "(disabled)" },
    { name: "listen_addresses", value: "*" },
    // The configuration would reject this value for three nodes.
    { name: "max_wal_senders", value: "5" },
    { name: "primary_conninfo", value: "host=10.0.0.9 user=standby password='open sesame'" },
    { name: "hba_file", value: "/etc/postgresql/15/main/pg_hba.conf" },
    { name: "ident_file", value: "/etc/postgresql/15/main/pg_ident.conf" },
    { name: "cluster_name", value: "15/main" },
  ]);
  expect(plan.settings).toEqual({
    datestyle: "ISO, DMY",
    log_temp_files: "-1",
    shared_preload_libraries: "pg_stat_statements",
    wal_level: "logical",
  });
  expect(plan.left.map(({ name }) => name)).toEqual([
    "archive_command",
    "listen_addresses",
    "max_wal_senders",
    "primary_conninfo",
  ]);
  const text = formatAdoptionConfig(plan, "10.0.0.1");
  expect(text).toContain('listen_addresses = "*"');
  expect(text).toContain("user=standby");
  expect(text).not.toContain("sesame");
  expect(plan.notes).toContainEqual(expect.stringMatching(/\bcron\b/));
  expect(text).toContain("old_standby");
  expect(text).toMatch(/pg_drop_replication_slot\('db2'\), \S*pg_drop_replication_slot\('db3'\)/);
  expect(text).toMatch(/^cluster: main$/m);
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(file, text);
  const loaded = await loadConfig({ file, env: {}, secrets: "skip", node: undefined });
  if (loaded.kind === "refused") throw new Error(JSON.stringify(loaded.problems));
  expect(loaded.config.nodes).toHaveLength(3);
  expect(loaded.config.nodes[0]?.postgres).toMatchObject({
    port: 5433,
    data_dir: "/var/lib/postgresql/15/main",
    hba: ["host all all 10.0.0.0/8 md5"],
  });
});

test("keeps a cluster name set by a manager, and notes that a pg_ident.conf with includes must be copied", () => {
  const IDENT = "/etc/postgresql/15/main/pg_ident.conf";
  const rows = [
    { name: "cluster_name", value: "shop" },
    { name: "ident_file", value: IDENT },
  ];
  const plan = buildAdoptionPlan({ ...FACTS, ident: "include more.conf\n", socket_dirs: "/tmp" }, rows);
  expect([plan.cluster, plan.settings.ident_file]).toEqual(["shop", IDENT]);
  expect(plan).toMatchObject({ ident: [], socketDirs: [] });
  expect(formatAdoptionConfig(plan, "10.0.0.1")).toMatch(/^cluster: shop$/m);
  expect(plan.notes).toContainEqual(expect.stringContaining(IDENT));
});

test("carries over absolute socket directories, local lines and user name maps", () => {
  const facts = { ...FACTS, ident: "admins ada app\n", socket_dirs: '/run/postgresql, "/tmp", .' };
  const plan = buildAdoptionPlan(facts, [
    { name: "ident_file", value: "/etc/postgresql/15/main/pg_ident.conf" },
    { name: "unix_socket_directories", value: facts.socket_dirs },
    { name: "unix_socket_permissions", value: "0770" },
  ]);
  expect(plan.left).toEqual([]);
  expect(parse(formatAdoptionConfig(plan, "10.0.0.1")).postgres).toMatchObject({
    socket_dirs: ["/run/postgresql", "/tmp"],
    hba: ["local all postgres peer", "host all all 10.0.0.0/8 md5"],
    ident: ["admins ada app"],
    settings: { unix_socket_permissions: "0770" },
  });
  expect(plan.settings).not.toHaveProperty("ident_file");
});

test("keeps Debian's name for a Patroni cluster, although it begins with a digit", () => {
  const plan = buildAdoptionPlan(FACTS, [{ name: "cluster_name", value: "15-main" }]);
  expect(formatAdoptionConfig(plan, "10.0.0.1")).toMatch(/^cluster: 15-main$/m);
});

test.each([
  ["10.0.0.1", "10.0.0.1"],
  ["localhost", "laptop"],
  [null, "laptop"],
])("uses the PostgreSQL host for the first node, even when run remotely: %s", (host, first) => {
  expect(formatAdoptionConfig({ ...buildAdoptionPlan(FACTS, []), host }, "laptop")).toContain(
    `  n1:\n    host: ${first}\n`,
  );
});

test.each([
  ["no network rule", "local all all peer\n", ["host all all all reject"]],
  ["an include", "host a b all md5\ninclude deny.conf\nhost all all all md5\n", ["host a b all md5"]],
  ["only an include", "include_dir hba.d\nhost all all all md5\n", ["host all all all reject"]],
  [
    "a continued line",
    "hostssl all all all md5 \\\n clientcert=verify-ca\n",
    ["hostssl all all all md5 clientcert=verify-ca"],
  ],
  ["a quoted type", '"host" all former all reject\n', ["host all former all reject"]],
  ["a list in a file", "host all @former all reject\n", ["host all @/etc/pg/former all reject"]],
])("the plan for a pg_hba.conf with %s admits no further client", (_, hba, expected) => {
  expect(buildAdoptionPlan({ ...FACTS, hba }, [{ name: "hba_file", value: "/etc/pg/pg_hba.conf" }]).hba).toEqual(
    expected,
  );
});
