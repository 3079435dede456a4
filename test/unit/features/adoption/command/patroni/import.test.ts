import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { loadConfig } from "../../../../../../src/config/load.js";
import { configImportShape } from "../../../../../../src/features/adoption/schema.js";
import { tempDir } from "../../../../../support/temp_dir.js";
import { cli, errorCode } from "../../../../cli/cli_run.js";

const SAMPLE = fileURLToPath(new URL("patroni.yml", import.meta.url));
const MEMBERS = ["--member", "db2=10.0.0.2", "--member", "db3=10.0.0.3"];
const REJECT_ALL = ["host all all all reject"];

/** The command's host has the address 10.0.0.1. */
function patroni(n: number, postgresql: object = {}, more: object = {}): object {
  return { scope: "shop", name: `db${n}`, postgresql: { connect_address: `10.0.0.${n}:5432`, ...postgresql }, ...more };
}

const withDcs = (dcs: object, postgresql: object = {}) => patroni(1, postgresql, { bootstrap: { dcs } });

/** Readable by the PostgreSQL OS user, as whom root reads a data directory. */
async function directory(files: Readonly<Record<string, object | string>>): Promise<string> {
  const dir = await tempDir();
  await chmod(dir, 0o755);
  for (const [name, content] of Object.entries(files))
    await writeFile(join(dir, name), typeof content === "string" ? content : stringify(content));
  return dir;
}

const file = async (content: object | string) => join(await directory({ "patroni.yml": content }), "patroni.yml");

async function run(...args: readonly (object | string)[]) {
  const paths = await Promise.all(args.map((arg) => (typeof arg === "string" ? arg : file(arg))));
  const { code, stdout, stderr } = await cli(["config", "import", ...paths, "--json"]);
  expect(code, stderr).toBe(0);
  const json = configImportShape.parse(JSON.parse(stdout));
  const loaded = await loadConfig({ file: "quorate.yaml", text: json.config, env: {}, secrets: "skip" });
  expect(loaded.kind).toBe(json.complete ? "loaded" : "refused");
  return {
    json,
    stdout,
    yaml: parse(json.config),
    nodes: loaded.kind === "loaded" ? loaded.config.nodes : [],
    warnings: json.warnings.map(({ code }) => code),
    status: (key: string, source?: string) =>
      json.keys.find((entry) => entry.key === key && (source ?? entry.source) === entry.source)?.status,
  };
}

test("translates an everyday configuration, and gives a reason for each key that is left", async () => {
  const { yaml, json, status, warnings } = await run(SAMPLE, ...MEMBERS);
  expect(yaml).toEqual({
    cluster: "shop",
    nodes: { db1: { host: "10.0.0.1", labels: { rack: "r7" } }, db2: { host: "10.0.0.2" }, db3: { host: "10.0.0.3" } },
    policy: "majority",
    tls: { ca: "tls/ca.crt", cert: "tls/tls.crt", key: "tls/tls.key" },
    http: { port: 8009 },
    log: { level: "warn" },
    rejoin: { keep_wal: "2GB", max_rate: "200MB" },
    callbacks: { on_role_change: "/bin/true --shop" },
    postgres: {
      port: 5433,
      data_dir: "/srv/shop/data",
      locale: "C",
      superuser: { user: "postgres" },
      socket_dirs: ["/var/run/postgresql", "/tmp"],
      ident: ["staff backup postgres"],
      hba: [
        "local all all peer map=staff",
        "host replication copier 10.0.0.0/24 scram-sha-256",
        "host all all 127.0.0.1/32 scram-sha-256",
      ],
      settings: {
        max_connections: "60",
        wal_level: "replica",
        archive_command: "/bin/true",
        datestyle: "iso, dmy",
        work_mem: "7MB",
        shared_buffers: "32MB",
        dynamic_shared_memory_type: "mmap",
        logging_collector: "on",
        log_destination: "csvlog",
        log_directory: "/var/log/postgresql",
        log_file_mode: "0640",
        max_locks_per_transaction: "64",
        max_worker_processes: "8",
        max_prepared_transactions: "0",
        track_commit_timestamp: "off",
        cluster_name: "shop",
      },
    },
  });
  expect(json.keys.filter(({ status }) => status === "unsupported").map(({ key }) => key)).toEqual([
    "postgresql.callbacks.on_reload",
    "tags.clonefrom",
  ]);
  expect(json.keys.filter((entry) => entry.status === "unknown" || (entry.to ?? entry.reason) === null)).toEqual([]);
  expect(status("postgresql.parameters.max_connections", "local")).toBe("not_needed");
  expect(status("postgresql.parameters.work_mem", "dynamic")).toBe("not_needed");
  expect(warnings).toEqual([
    "asynchronous_replication",
    "dynamic_outdated",
    "failure_detection",
    "callbacks",
    "data_dir_parent",
  ]);
});

test.for([
  ["/var/lib/patroni", true],
  ["/var/lib/postgresql", true],
  ["/var/lib/postgresql/15/shop", false],
] as const)("warns about the parent directory of %s: %s", async ([data_dir, warns]) => {
  expect((await run(patroni(1, { data_dir }), ...MEMBERS)).warnings.includes("data_dir_parent")).toBe(warns);
});

test.for([
  ["0.0.0.0", null, false],
  ["127.0.0.1", "127.0.0.1", false],
  ["10.0.0.1", "10.0.0.2", false],
  ["10.9.0.1", "10.0.0.2", true],
] as const)("with the REST API on %s, an added node listens on %s", async ([address, expected, warns]) => {
  const { nodes, warnings } = await run(patroni(1, {}, { restapi: { listen: `${address}:8008` } }), ...MEMBERS);
  expect([nodes[1]?.http.host, warnings.includes("http_host_assumed")]).toEqual([expected, warns]);
});

test("prints the configuration and the report separately, and never replaces a file", async () => {
  const printed = await cli(["config", "import", SAMPLE, ...MEMBERS]);
  expect(printed.stderr).toContain("postgresql.callbacks.on_reload");
  expect(printed.stdout + printed.stderr).not.toContain("sesame");
  const target = join(await tempDir(), "quorate.yaml");
  expect(await cli(["config", "import", SAMPLE, ...MEMBERS, "--write", target])).toMatchObject({ code: 0, stdout: "" });
  const again = await cli(["config", "import", SAMPLE, "--write", target]);
  expect([again.code, errorCode(again)]).toEqual([1, "file_exists"]);
  expect(await readFile(target, "utf8")).toBe(printed.stdout);
});

describe("the dynamic configuration", () => {
  const dynamic = (value: string) => ({ postgresql: { parameters: { work_mem: value } } });

  test("comes from the option, or else from a data directory on this host, or else from bootstrap.dcs", async () => {
    const data_dir = await directory({ "patroni.dynamic.json": JSON.stringify(dynamic("2MB")) });
    const node = (n: number) => patroni(n, { data_dir }, { bootstrap: { dcs: dynamic("1MB") } });
    const runs = [await run(node(2)), await run(node(2), node(1)), await run(node(1), "--dynamic", dynamic("3MB"))];
    expect(runs.map(({ json, yaml }) => [json.dynamic.source, yaml.postgres.settings.work_mem])).toEqual([
      ["bootstrap", "1MB"],
      ["data_directory", "2MB"],
      ["file", "3MB"],
    ]);
    expect(runs[2]?.status("bootstrap.dcs")).toBe("not_needed");
  });

  test("follows Patroni in what each source may set", async () => {
    const dcs = { postgresql: { data_dir: "/x", callbacks: { on_stop: "a" }, parameters: { max_connections: 10 } } };
    const local = patroni(1, { callbacks: { on_start: "b" } }, { synchronous_mode: true, bootstrap: { dcs } });
    const { yaml } = await run(local);
    expect(yaml).toMatchObject({ policy: "majority", postgres: { settings: { max_connections: "100" } } });
    expect([yaml.callbacks, yaml.postgres.data_dir]).toEqual([{ on_start: "b" }, undefined]);
  });

  test.each([
    [{ synchronous_mode: "on" }, 2, { at_least: 2 }, "always_strict"],
    [{ synchronous_mode: "quorum", synchronous_node_count: 2 }, 4, { at_least: 3 }, "always_strict"],
    [{ synchronous_mode: true, synchronous_node_count: 2 }, 2, { at_least: 2 }, "policy_lowered"],
    [{ synchronous_mode: false, synchronous_node_count: 2 }, 1, "majority", "witness_needed"],
    [{ standby_cluster: { host: "10.0.9.9" } }, 0, "majority", "standby_cluster"],
    [{}, 0, "majority", "too_few_nodes"],
  ])("%j with %i more nodes gives the policy %j and warns %s", async (dcs, count, policy, warning) => {
    const members = Array.from({ length: count }, (_, i) => `--member=10.0.0.${i + 2}`);
    const { yaml, warnings } = await run(withDcs(dcs), ...members);
    expect(yaml.policy).toEqual(policy);
    expect(warnings).toContain(warning);
  });
});

describe("hba rules never become wider", () => {
  const [DENY, ALLOW] = ["host all guest all reject", "host all all all md5"];
  const hbaOf = async (...args: readonly (object | string)[]) => (await run(...args)).yaml.postgres.hba;

  test.each([
    ["no rules", {}, REJECT_ALL],
    ["an empty list", { pg_hba: [] }, REJECT_ALL],
    ["only comments", { pg_hba: ["# later"] }, REJECT_ALL],
    ["rules that hba_file disables", { pg_hba: [ALLOW], parameters: { hba_file: "/etc/hba" } }, REJECT_ALL],
    ["an include", { pg_hba: [DENY, "include more.conf", ALLOW] }, [DENY]],
    ["rules by role", { pg_hba: [DENY, ALLOW], pg_hba_replica: [DENY, "host all report all md5"] }, [DENY]],
    ["a continued line", { pg_hba: ['host "a #  b" \\', "  all all md5 # c"] }, ['host "a #  b" all all md5']],
    [
      "a file of names",
      { config_dir: "/etc/pg", pg_hba: ["host all a,@x all reject"] },
      ["host all a,@/etc/pg/x all reject"],
    ],
    [
      "a password",
      { pg_hba: ['host all +staff 10.0.0.0 255.0.0.0 ldap ldapbindpasswd="open sesame"', ALLOW] },
      ["host all +staff 10.0.0.0 255.0.0.0 reject", ALLOW],
    ],
    [
      "a password for the database ldap",
      { pg_hba: ["local ldap ldap radius radiussecrets=sesame"] },
      ["local ldap ldap reject"],
    ],
  ])("%s", async (_, postgresql, expected) => {
    expect(await hbaOf(patroni(1, postgresql))).toEqual(expected);
  });

  test("the current file takes precedence over bootstrap.pg_hba, also for other nodes", async () => {
    const data_dir = await directory({ "pg_hba.conf": `# rules\r\n${DENY}\r\n`, "pg_ident.conf": "m ada postgres\n" });
    const node = (n: number) => patroni(n, { data_dir }, { bootstrap: { pg_hba: [ALLOW] } });
    expect((await run(node(1), node(2))).yaml.postgres).toMatchObject({ hba: [DENY], ident: ["m ada postgres"] });
    expect(await hbaOf(node(2), "--hba", join(data_dir, "pg_hba.conf"))).toEqual([DENY]);
    const fallback = await run(node(2));
    expect(fallback.yaml.postgres.hba).toEqual([ALLOW]);
    expect(fallback.warnings).toContain("hba_from_bootstrap");
  });

  test("nodes keep their own rules, and a later node gets none", async () => {
    const { yaml, nodes } = await run(
      patroni(1, { pg_hba: [DENY] }),
      patroni(2, { pg_hba: [ALLOW] }),
      "--member=x=10.0.0.3",
    );
    expect(nodes.map(({ postgres }) => postgres.hba)).toEqual([[DENY], [ALLOW], [DENY]]);
    expect(yaml.postgres.hba).toEqual(REJECT_ALL);
  });

  test("warns about an unsupported version and a relative data directory", async () => {
    const { warnings } = await run(patroni(1, { bin_dir: "/usr/pgsql-14/bin", data_dir: "data/pg" }));
    expect(warnings).toEqual(expect.arrayContaining(["unsupported_version", "relative_data_dir"]));
    expect((await run(patroni(1, { bin_dir: "/usr/lib/postgresql/15/bin" }))).warnings).not.toContain(
      "unsupported_version",
    );
  });

  test("warns that PostgreSQL no longer listens on only one address", async () => {
    expect((await run(patroni(1, { listen: "127.0.0.1,10.0.0.1:5432" }))).warnings).toContain("listens_everywhere");
  });
});

test.each([
  [{ nofailover: true }, { lead: false }],
  [{ failover_priority: 0 }, { lead: false }],
  [{ nofailover: false, failover_priority: 0 }, {}],
  [{ failover_priority: 5000 }, { priority: 1000 }],
  [{ nofailover: true, nosync: true }, { observer: true }],
  [{ nosync: true }, {}],
  [{ noloadbalance: true, "a.b/c": 1.5 }, { labels: { noloadbalance: "true", "a.b/c": "1.5" } }],
])("the tags %j become %j", async (tags, expected) => {
  const { yaml } = await run(patroni(4, {}, { tags }), ...MEMBERS);
  expect(yaml.nodes).toEqual({
    db4: { host: "10.0.0.4", ...expected },
    db2: { host: "10.0.0.2" },
    db3: { host: "10.0.0.3" },
  });
});

test("a delayed standby becomes an observer, and a witness completes two nodes", async () => {
  const delayed = patroni(4, { recovery_conf: { recovery_min_apply_delay: "1h" } });
  const { nodes, warnings } = await run(delayed, ...MEMBERS, "--witness", "w=10.0.0.9");
  expect(
    nodes.map(({ id, observer, witness, postgres }) => [
      id,
      observer,
      witness,
      postgres.settings.recovery_min_apply_delay,
    ]),
  ).toEqual([
    ["db2", false, false, undefined],
    ["db3", false, false, undefined],
    ["db4", true, false, "1h"],
    ["w", false, true, undefined],
  ]);
  expect(warnings).not.toContain("witness_needed");
});

test.each([
  ["archive_command", "cp %p /archive", "not_needed"],
  ["archive_mode", "always", "unsupported"],
  ["restart_after_crash", "off", "not_needed"],
  ["restart_after_crash", "on", "unsupported"],
  ["synchronous_commit", "local", "unsupported"],
  ["max_slot_wal_keep_size", "-1", "unsupported"],
  ["restore_command", "cp /archive/%f %p", "unsupported"],
])("the parameter %s = %s is left out as %s", async (name, value, expected) => {
  const { yaml, status } = await run(patroni(1, { parameters: { [name]: value } }));
  expect(status(`postgresql.parameters.${name}`)).toBe(expected);
  expect(yaml.postgres.settings).not.toHaveProperty(name);
});

test("omits values that contain a password, and reports unknown keys without their values", async () => {
  const { stdout, warnings, status } = await run(
    patroni(
      1,
      {
        authentication: {
          superuser: { password: "sesame1" },
          "password:sesame2": null,
          rewind: { password: { sesame: null } },
        },
        parameters: {
          archive_mode: "on",
          archive_command: "AWS_SECRET_ACCESS_KEY=sesame3 push %p",
          "app.jwt_secret": "sesame4",
        },
        callbacks: { on_start: "notify sesame1", on_stop: "curl https://me:sesame5@example.com" },
        paramters: { x: "sesame6" },
        restore_tool: { command: "restore sesame7", keep_data: true },
      },
      { tags: { api_token: "sesame8" } },
    ),
  );
  expect(stdout).not.toContain("sesame");
  expect(warnings.filter((code) => code === "secret_omitted")).toHaveLength(5);
  expect([status("postgresql.paramters.x"), status("postgresql.restore_tool.keep_data")]).toEqual([
    "unknown",
    "unsupported",
  ]);
});

test("a callback keeps its arguments, although it now runs in a shell", async () => {
  const on_start = `notify "a b" $HOME; \${X} it\\'s`;
  const { nodes } = await run(patroni(1, { callbacks: { on_start } }), ...MEMBERS);
  expect(nodes[0]?.callbacks.on_start).toBe(`notify 'a b' '$HOME;' '\${X}' 'it'\\''s'`);
});

test("merges a directory in alphabetical order, and adapts names and the ports of nodes on one host", async () => {
  const at = (n: number) => ({ connect_address: `[::1]:543${n}`, data_dir: `/srv/${n}` });
  const dir = await directory({
    "10.yml": {
      ...patroni(1, { ...at(1), parameters: { work_mem: "1MB", jit: "off" } }),
      name: "3f2a",
      scope: "15/main",
    },
    "20.yaml": { postgresql: { parameters: { work_mem: "2MB", jit: null } } },
    "30.yml.in": "not: read",
  });
  await mkdir(join(dir, "40.yml"));
  const { yaml, nodes } = await run(dir, patroni(2, at(2), { scope: "15/main", restapi: { listen: ":8009" } }));
  expect([yaml.cluster, yaml.tls, yaml.nodes.n3f2a.postgres.settings]).toEqual([
    "15-main",
    undefined,
    { work_mem: "2MB" },
  ]);
  expect(nodes.map(({ id, host, port }) => [id, host, port])).toEqual([
    ["db2", "::1", 7433],
    ["n3f2a", "::1", 7432],
  ]);
});

test("reads a file from Windows, with merge keys and a repeated key", async () => {
  const text =
    "\uFEFFx: &pg { listen: 10.0.0.1 }\r\nscope: old\r\nscope: no1\r\nname: n\r\npostgresql:\r\n  <<: *pg\r\n";
  expect((await run(await file(text))).yaml).toMatchObject({ cluster: "no1", nodes: { n: { host: "10.0.0.1" } } });
});

describe("bad input", () => {
  const refusal = async (...args: readonly string[]) => {
    const result = await cli(["config", "import", ...args]);
    expect(result.stdout).toBe("");
    expect(result.stderr).not.toContain("sesame");
    return [result.code, errorCode(result)];
  };

  test.each<[string, object | string]>([
    ["an empty file", ""],
    ["a list", "- scope\n"],
    ["a syntax error", "scope: shop\npassword: 'sesame\nname: db1"],
    ["an unquoted password", "scope: shop\npassword: *sesame"],
    ["a recursive alias", "scope: shop\na: &a { b: *a }"],
    ["a pasted space", `${stringify(patroni(1))}\u00a0\u00a0pg_hba: []`],
    ["a template", "scope: {{ cluster }}\n"],
    ["a dynamic configuration", { ttl: 30 }],
    ["no name", { ...patroni(1), name: null }],
    ["no address", patroni(1, { connect_address: null, listen: "*:5432" })],
    ["an invalid port", patroni(1, { listen: "10.0.0.1:99999" })],
    ["parameters in a list", patroni(1, { parameters: ["work_mem=1MB"] })],
    ["a parameter with a list", patroni(1, { parameters: { search_path: ["a", "sesame"] } })],
    ["an hba line that YAML reads as a map", patroni(1, { pg_hba: [{ host: "sesame" }] })],
    ["a tag that Patroni reads as its opposite", `${stringify(patroni(1))}tags: { nofailover: "false" }`],
    ["a count that is not a number", withDcs({ synchronous_mode: true, synchronous_node_count: "two" })],
  ])("%s", async (_, content) => {
    expect(await refusal(await file(content))).toEqual([78, "invalid_patroni_config"]);
  });

  test("files and options that do not describe one cluster", async () => {
    const invalid = [78, "invalid_patroni_config"];
    expect(await refusal(join(await tempDir(), "missing.yml"))).toEqual(invalid);
    expect(await refusal(await tempDir())).toEqual(invalid);
    expect(await refusal(await directory({ "1.yml": patroni(1), "2.yml": patroni(2) }))).toEqual(invalid);
    expect(await refusal(SAMPLE, await file(patroni(2, {}, { scope: "other" })))).toEqual(invalid);
    expect(await refusal(SAMPLE, "--dynamic", SAMPLE)).toEqual(invalid);
    expect(await refusal(SAMPLE, SAMPLE)).toEqual([78, "duplicate_node_id"]);
    expect(await refusal(SAMPLE, "--member", "db2=10.0.0.1")).toEqual([78, "invalid_config"]);
    expect(await refusal(SAMPLE, "--member", "db2=not a host")).toEqual([64, "invalid_host"]);
  });
});

test("names an unsupported version, from the data directory or else from bin_dir", async () => {
  const named = async (postgresql: object) =>
    (await run(patroni(1, postgresql), ...MEMBERS)).json.warnings
      .filter(({ code }) => code === "unsupported_version")
      .map(({ text }) => /PostgreSQL ([\d.]+)/.exec(text)?.[1]);
  expect(await named({ bin_dir: "/usr/lib/postgresql/14/bin" })).toEqual(["14"]);
  expect(await named({ bin_dir: "/usr/pgsql-9.6/bin/" })).toEqual(["9.6"]);
  expect(await named({ bin_dir: "/usr/pgsql-19/bin" })).toEqual([]);
  expect(await named({ data_dir: await directory({ PG_VERSION: "99\n" }) })).toEqual(["99"]);
});

test("carries over each node's REST API certificate, and names what HTTPS lacks", async () => {
  const { nodes, status, warnings, stdout } = await run(
    patroni(1, {}, { restapi: { certfile: "/a.crt", keyfile: "/a.key", keyfile_password: "sesame" } }),
    patroni(2, {}, { restapi: { certfile: "both.pem", verify_client: "required" } }),
    patroni(3, {}, { restapi: { keyfile: "/unused.key" } }),
  );
  const both = join(process.cwd(), "both.pem");
  expect(nodes.map(({ http }) => http)).toMatchObject([
    { https: "required", cert: "/a.crt", key: "/a.key" },
    { https: "required", cert: both, key: both },
    { https: "disabled", cert: null, key: null },
  ]);
  expect([status("restapi.keyfile_password"), status("restapi.verify_client")]).toEqual(["unsupported", "unsupported"]);
  expect(warnings).toContain("relative_certificate");
  expect(stdout).not.toContain("sesame");
});

test.each([
  ["test ! -f /wal/%f && cp %p /wal/%f", "carried_over"],
  ["test ! -f /wal/%f && push %p /wal/%f", "unsupported"],
])("the archive_command %s is %s", async (archive_command, expected) => {
  const { status } = await run(patroni(1, { parameters: { archive_mode: "on", archive_command } }));
  expect(status("postgresql.parameters.archive_command")).toBe(expected);
});
