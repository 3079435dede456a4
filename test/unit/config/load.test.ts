import { execFileSync } from "node:child_process";
import { chmod, chown, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { inspect } from "node:util";
import { describe, expect, test } from "vitest";
import type { ClusterConfig } from "../../../src/config/cluster_config.js";
import { type LoadOptions, type LoadResult, loadConfig } from "../../../src/config/load.js";
import { formatProblem } from "../../../src/config/problems.js";
import { tempDir } from "../../support/temp_dir.js";
import { locationOf } from "./config_text.js";

const VALID_CONFIG = `cluster: shop
nodes:
  n1: { host: 10.0.0.1, labels: { zone: a } }
  n2: { host: 10.0.0.2, labels: { zone: b } }
  n3: { host: 10.0.0.3, labels: { zone: c } }
policy: majority
insecure: true
`;

async function load(
  text: string,
  options: Partial<LoadOptions> = {},
): Promise<{ result: LoadResult; directory: string }> {
  const directory = await tempDir();
  const file = join(directory, "quorate.yaml");
  await writeFile(file, text);
  return { result: await loadConfig({ file, env: {}, secrets: "skip", ...options }), directory };
}

/** Returns the problems of a configuration text as printed, without the directory. */
async function problemsOf(text: string, options: Partial<LoadOptions> = {}): Promise<readonly string[]> {
  const { result, directory } = await load(text, options);
  if (result.kind === "loaded") return [];
  return result.problems.map((problem) => formatProblem(problem).replaceAll(`${directory}/`, ""));
}

/** Returns the locations of the problems of a rejected configuration. */
function refusedAt(result: LoadResult): readonly string[] {
  return result.kind === "refused" ? result.problems.map(locationOf) : [];
}

async function loadValid(text: string, options: Partial<LoadOptions> = {}): Promise<ClusterConfig> {
  const { result } = await load(text, options);
  if (result.kind === "refused") throw new Error(result.problems.map(formatProblem).join("\n"));
  return result.config;
}

/** Two nodes on loopback with distinct ports and directories. */
const LOCAL = `cluster: shop
nodes:
  n1: { host: 127.0.0.1, port: 7001, data_dir: /d/1, postgres: { port: 5001 } }
  n2: { host: 127.0.0.1, port: 7002, data_dir: /d/2, postgres: { port: 5002 } }
policy: majority
`;

describe("a valid configuration", () => {
  test("with only the required keys gets all defaults", async () => {
    const config = await loadValid(VALID_CONFIG);
    expect(config).toMatchObject({ cluster: "shop", policy: "majority", insecure: true, founded: false });
    expect(await loadValid(`${VALID_CONFIG}founded: true\n`)).toMatchObject({ founded: true });
    const rejoin = { max_rate_kb_per_s: 102_400, at_once: 2, keep_wal_kb: 4_194_304, truncate: true };
    expect(config.nodes.map((node) => node.rejoin)).toEqual([rejoin, rejoin, rejoin]);
    expect(config.timings).toEqual({
      detect_ms: 1500,
      heartbeat_ms: 500,
      rpc_deadline_ms: 1500,
      persist_deadline_ms: 375,
      recruit_deadline_ms: 6000,
      status_stale_ms: 1500,
      lease_ms: 1177,
      lease_renew_ms: 300,
      lease_fence_ms: 100,
      suspend_limit_ms: 6000,
      away_ms: 9000,
      fuse_ms: 6000,
    });
    expect(config.nodes[1]).toMatchObject({
      id: "n2",
      host: "10.0.0.2",
      port: 7432,
      data_dir: "/var/lib/quorate/shop/n2",
      labels: { zone: "b" },
      postgres: {
        port: 5432,
        bin_dir: null,
        data_dir: null,
        wal_segment_kb: 16384,
        locale: null,
        settings: {},
        hba: [],
        superuser: { user: "postgres" },
        replication: { user: "quorate_replication" },
      },
      http: { host: null, port: 8008 },
      log: { level: "info", postgres_kb: 65536 },
    });
  });

  test("nodes are sorted by id, and node keys override top-level keys setting by setting", async () => {
    const config = await loadValid(`cluster: shop
postgres: { port: 6000, settings: { work_mem: 8MB, jit: false } }
log: { level: debug, postgres: 1GB }
timings: { detect: 2s }
rejoin: { max_rate: unlimited, keep_wal: 64GB }
nodes:
  n2: { host: 10.0.0.2, postgres: { port: 6001, settings: { work_mem: 1MB } } }
  n1: { host: 10.0.0.1, log: { level: warn } }
policy: { at_least: 2 }
insecure: true
`);
    expect(config.nodes.map(({ id }) => id)).toEqual(["n1", "n2"]);
    expect(config.nodes[0]).toMatchObject({
      postgres: { port: 6000, settings: { work_mem: "8MB", jit: "off" } },
      log: { level: "warn", postgres_kb: 1048576 },
    });
    expect(config.nodes[1]).toMatchObject({
      postgres: { port: 6001, settings: { work_mem: "1MB", jit: "off" } },
      log: { level: "debug", postgres_kb: 1048576 },
    });
    expect(config.timings.detect_ms).toBe(2000);
    expect(config.nodes[0]?.rejoin).toEqual({
      max_rate_kb_per_s: null,
      at_once: 2,
      keep_wal_kb: 67_108_864,
      truncate: true,
    });
    expect(config.policy).toEqual({ at_least: 2 });
  });

  test("on loopback needs neither `tls` nor `insecure`", async () => {
    expect(await problemsOf(LOCAL)).toEqual([]);
  });

  test("two nodes with a majority are allowed, with a warning", async () => {
    const { result } = await load(LOCAL);
    expect(result.kind === "loaded" && result.warnings).toMatchObject([
      { path: "nodes.n1", message: expect.stringContaining("http.port") },
      { path: "policy" },
    ]);
  });

  test("an HTTP port that another listener uses is rejected", async () => {
    expect(await problemsOf(LOCAL.replace("port: 7001", "port: 7001, http: { port: 7002 }"))).toEqual([
      expect.stringMatching(/nodes\.n2\.port: .*7002.*http\.port.*n1/),
    ]);
  });

  test("http.host binds the HTTP port, for all nodes or for one", async () => {
    const config = await loadValid(
      `http: { host: 127.0.0.1 }\n${LOCAL.replace("port: 7001", 'port: 7001, http: { host: "::", port: 8001 }')}`,
    );
    expect(config.nodes.map(({ http }) => http)).toEqual([
      { host: "::", port: 8001, https: "disabled", cert: null, key: null },
      { host: "127.0.0.1", port: 8008, https: "disabled", cert: null, key: null },
    ]);
    expect(await problemsOf(`http: { host: "10.0.0.1:8008" }\n${LOCAL}`)).toEqual([
      expect.stringMatching(/ http\.host: /),
    ]);
  });

  test("nodes that share an address serve no HTTP unless http.port is set", async () => {
    const { result } = await load(LOCAL);
    const config = result.kind === "loaded" ? result.config : null;
    expect(config?.nodes.map(({ http }) => http.port)).toEqual([null, null]);
    const one = await loadValid(LOCAL.replace("port: 7001", "port: 7001, http: { port: 8001 }"));
    expect(one.nodes.map(({ http }) => http.port)).toEqual([8001, 8008]);
  });

  test("warns about a bin_dir without PostgreSQL, for local nodes only", async () => {
    const text = `${VALID_CONFIG}postgres: { bin_dir: /nowhere/bin }\n`;
    const warnings = async (hosts: readonly string[] | undefined) => {
      const { result } = await load(text, { hosts });
      return result.kind === "loaded" ? result.warnings.map(formatProblem) : ["refused"];
    };
    expect(await warnings(["db2", "10.0.0.2"])).toEqual([
      expect.stringMatching(/quorate.yaml:8:13 postgres.bin_dir: .*\/nowhere\/bin\/postgres.*\bn2\b/),
    ]);
    expect(await warnings(["db9"])).toEqual([]);
    expect(await warnings(undefined)).toEqual([]);
  });
});

const INVALID: readonly (readonly [what: string, location: string, text: string, message: RegExp])[] = [
  ["YAML syntax", "3:1", "cluster: shop\nnodes: { n1: {\n", /YAML: .*; /],
  [
    "an extra bracket",
    "3:47",
    VALID_CONFIG.replace("zone: a } }", "zone: a } } }"),
    /YAML: Unexpected .*\(and \d+ more after it\); check for an extra or missing bracket/,
  ],
  [
    "a missing space after a colon",
    "6:1",
    VALID_CONFIG.replace("policy: m", "policy:m"),
    /YAML: .*; put a space after the colon/,
  ],
  [
    "two documents",
    "8:1",
    `${VALID_CONFIG}---\n${VALID_CONFIG}`,
    /more than one YAML document in the file; remove everything from the second/,
  ],
  [
    "an undefined alias",
    "6:9",
    VALID_CONFIG.replace("majority", "*usual"),
    /YAML: alias \*usual has no preceding anchor; write the value itself/,
  ],
  ["tab as indentation", "3:1", "cluster: shop\nnodes:\n\tn1: {}\n", /YAML: .*; indent with spaces/],
  ["a duplicate key", "8:1", `${VALID_CONFIG}policy: majority\n`, /duplicate key; remove one/],
  ["a document that is not a map", "1:1", "- a\n", /is not a valid configuration; the file must be a map/],
  ["an empty file", "1:1", "", /an empty value is not a valid configuration; /],
  ["an unknown key", "6:1 polcy", VALID_CONFIG.replace("policy:", "polcy:"), /unknown key; did you mean policy\?/],
  [
    "an unknown key inside a node",
    "3:25 nodes.n1.lables",
    VALID_CONFIG.replace("labels", "lables"),
    /unknown key; did you mean labels\?/,
  ],
  ["a key of another block", "8:1 detect", `${VALID_CONFIG}detect: 2s\n`, /unknown key; did you mean timings.detect\?/],
  [
    "a password in the file",
    "8:26 postgres.superuser.password",
    `${VALID_CONFIG}postgres: { superuser: { password: hunter2 } }\n`,
    /password: unknown key; .*set password_file to its path/,
  ],
  ["a wrong type", "8:1 port", `${VALID_CONFIG}port: high\n`, /"high" is not a valid port number; use an integer/],
  ["a port out of range", "8:1 port", `${VALID_CONFIG}port: 70000\n`, /port: 70000 is not a valid port number/],
  [
    "an invalid node id",
    "4:3 nodes.2n",
    VALID_CONFIG.replace("n2:", "2n:"),
    /invalid node name; use .*starting with a letter/,
  ],
  [
    "a label that is not a string",
    "3:35 nodes.n1.labels.zone",
    VALID_CONFIG.replace("zone: a", "zone: [a]"),
    /\["a"\] is not a string; .*in quotes/,
  ],
  [
    "at_least 1",
    "6:11 policy.at_least",
    VALID_CONFIG.replace("majority", "{ at_least: 1 }"),
    /the leader alone counts as 1 copy.*; use 2 or more/,
  ],
  [
    "at_least 0",
    "6:11 policy.at_least",
    VALID_CONFIG.replace("majority", "{ at_least: 0 }"),
    /policy.at_least: 0 provides no durability; use 2 or more/,
  ],
  [
    "at_least above the number of nodes",
    "7:3 policy.at_least",
    VALID_CONFIG.replace("majority", "\n  at_least: 4"),
    /copies on 4 of 3 nodes; lower the number to 3/,
  ],
  [
    "at_least that is not an integer",
    "6:11 policy.at_least",
    VALID_CONFIG.replace("majority", "{ at_least: 2.5 }"),
    /policy.at_least: 2.5 is not an integer/,
  ],
  [
    "an unknown policy",
    "6:1 policy",
    VALID_CONFIG.replace("majority", "majorty"),
    /unknown policy "majorty"; did you mean majority\?/,
  ],
  [
    "a policy of another version",
    "6:11 policy.moons",
    VALID_CONFIG.replace("majority", "{ moons: 2 }"),
    /unknown policy "moons", unless it is a label; use \{ label: moons, /,
  ],
  ["no policy", "1:1 policy", VALID_CONFIG.replace("policy: majority\n", ""), /missing; set `policy: majority`/],
  ["no host", "4:3 nodes.n2.host", VALID_CONFIG.replace("host: 10.0.0.2, ", ""), /missing; /],
  [
    "a host with a port",
    "4:9 nodes.n2.host",
    VALID_CONFIG.replace("10.0.0.2", '"10.0.0.2:7432"'),
    /nodes.n2.host: "10.0.0.2:7432" is not a valid host; .*port with its own key/,
  ],
  [
    "one node",
    "2:1 nodes",
    "cluster: shop\nnodes: { n1: { host: localhost } }\npolicy: majority\n",
    /too few members for failover \(1\)/,
  ],
  ["single_node with several members", "1:1 single_node", `single_node: true\n${LOCAL}`, /remove this key/],
  [
    "two sidecars on one port",
    "4:26 nodes.n2.port",
    LOCAL.replace("7002", "7001"),
    /7001 on 127.0.0.1 is already used as port of n1; set a different port for n2/,
  ],
  [
    "two PostgreSQL servers on one port",
    "4:66 nodes.n2.postgres.port",
    LOCAL.replace("5002", "5001"),
    /nodes.n2.postgres.port: port 5001 on 127.0.0.1 is already used as postgres.port of n1/,
  ],
  [
    "a sidecar on a PostgreSQL port",
    "4:26 nodes.n2.port",
    LOCAL.replace("7002", "5001"),
    /nodes.n2.port: port 5001 on 127.0.0.1 is already used as postgres.port of n1/,
  ],
  [
    "two nodes in one directory",
    "4:38 nodes.n2.data_dir",
    LOCAL.replace("/d/2", "/d/1/sub"),
    /nodes.n2.data_dir: .* overlaps with a data directory of n1; .* for n2/,
  ],
  [
    "two adopted servers in one directory",
    "6:13 postgres.data_dir",
    `${LOCAL}postgres: { data_dir: /var/lib/main }\n`,
    /postgres.data_dir: \/var\/lib\/main on 127.0.0.1 overlaps with a data directory of n1; .* for n2/,
  ],
  [
    "a duration without a unit",
    "8:12 timings.detect",
    `${VALID_CONFIG}timings: { detect: 1500 }\n`,
    /1500 has no unit; write 1500ms/,
  ],
  [
    "an invalid duration",
    "8:12 timings.detect",
    `${VALID_CONFIG}timings: { detect: soon }\n`,
    /timings.detect: "soon" is not a valid duration; use a value such as 1500ms/,
  ],
  [
    "a rate without a unit",
    "8:11 rejoin.max_rate",
    `${VALID_CONFIG}rejoin: { max_rate: 100 }\n`,
    /rejoin.max_rate: 100 has no unit; write 100MB, or unlimited/,
  ],
  [
    "an invalid rate",
    "8:11 rejoin.max_rate",
    `${VALID_CONFIG}rejoin: { max_rate: fast }\n`,
    /rejoin.max_rate: "fast" is not a valid size; use a value such as 100MB/,
  ],
  [
    "a rate above the limit of PostgreSQL",
    "8:11 rejoin.max_rate",
    `${VALID_CONFIG}rejoin: { max_rate: 2GB }\n`,
    /rejoin.max_rate: 2GB is out of range .* 32kB to 1GB/,
  ],
  [
    "keep_wal below the minimum",
    "8:11 rejoin.keep_wal",
    `${VALID_CONFIG}rejoin: { keep_wal: 16MB }\n`,
    /rejoin.keep_wal: 16MB is out of range .*; use 256MB to 2TB$/,
  ],
  [
    "at_once 0",
    "8:11 rejoin.at_once",
    `${VALID_CONFIG}rejoin: { at_once: 0 }\n`,
    /rejoin.at_once: 0 is not a number of clones/,
  ],
  [
    "a detection timeout that is too short",
    "8:12 timings.detect",
    `${VALID_CONFIG}timings: { detect: 100ms }\n`,
    /timings.detect: 100ms .*; use 300ms or more/,
  ],
  [
    "a detection timeout that is too long",
    "8:12 timings.detect",
    `${VALID_CONFIG}timings: { detect: 2m }\n`,
    /timings.detect: 2m .*; use 60s or less/,
  ],
  [
    "both tls and insecure",
    "7:1 insecure",
    `${VALID_CONFIG}tls: { ca: a, cert: b, key: c }\n`,
    /conflicts with `tls`, which would be ignored; remove one of the two/,
  ],
  [
    "an incomplete tls block",
    "7:1 tls",
    VALID_CONFIG.replace("insecure: true", "tls: { ca: a }"),
    /n1 is missing tls.cert, tls.key; set the path inside n1, or at the top/,
  ],
  [
    "TLS for one node only",
    "4:3 nodes.n2.tls",
    VALID_CONFIG.replace("{ host: 10.0.0.1,", "{ host: 10.0.0.1, tls: { ca: a, cert: b, key: c },").replace(
      "insecure: true\n",
      "",
    ),
    /n2 is missing tls.ca, tls.cert, tls.key/,
  ],
  ["an unknown key in tls", "8:8 tls.crt", `${VALID_CONFIG}tls: { crt: a }\n`, /unknown key; did you mean cert\?/],
  [
    "an invalid path in tls",
    "8:8 tls.ca",
    `${VALID_CONFIG}tls: { ca: 7 }\n`,
    /tls.ca: 7 is not a path; specify the CA certificate file/,
  ],
  [
    "a network with neither `tls` nor `insecure`",
    "3:9 nodes.n1.host",
    VALID_CONFIG.replace("insecure: true\n", ""),
    /without TLS.*\(n1, n2, n3\); add `tls: .*`quorate tls init`.*, or `insecure: true`/,
  ],
  [
    "a wildcard address as host",
    "3:9 nodes.n1.host",
    VALID_CONFIG.replace("10.0.0.1", "0.0.0.0"),
    /host: 0.0.0.0 is a wildcard address/,
  ],
  [
    "an invalid pg_hba.conf line",
    "8:20 postgres.hba.0",
    `${VALID_CONFIG}postgres: { hba: [ "everybody welcome" ] }\n`,
    /.* is not a valid pg_hba.conf line/,
  ],
  [
    "an unknown log level",
    "8:8 log.level",
    `${VALID_CONFIG}log: { level: loud }\n`,
    /log.level: "loud" is not a valid log level; use one of/,
  ],
  [
    "the superuser as replication user",
    "8:28 postgres.replication.user",
    `${VALID_CONFIG}postgres: { replication: { user: postgres } }\n`,
    /postgres.replication.user: role postgres is already the superuser/,
  ],
  [
    "excessive alias expansion",
    "1:1",
    `a: &a [1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a]\nc: [*b,*b,*b,*b,*b,*b,*b,*b]\n`,
    /YAML: .*; write the values without aliases/,
  ],
];

test("a node's TLS paths override the top-level ones, and are relative to the file", async () => {
  const text = VALID_CONFIG.replace(
    "insecure: true",
    "tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: /k/tls.key }",
  ).replace("{ host: 10.0.0.2,", "{ host: 10.0.0.2, tls: { cert: n2.crt },");
  const { result, directory } = await load(text);
  if (result.kind === "refused") throw new Error(result.problems.map(formatProblem).join("\n"));
  const [n1, n2] = result.config.nodes;
  expect(n1?.tls).toEqual({ ca: `${directory}/tls/ca.crt`, cert: `${directory}/tls/tls.crt`, key: "/k/tls.key" });
  expect(n2?.tls).toEqual({ ...n1?.tls, cert: `${directory}/n2.crt` });
  expect((await loadValid(VALID_CONFIG)).nodes[0]?.tls).toBeNull();
});

describe("an invalid configuration", () => {
  test.each(INVALID)("%s is rejected at %s", async (_what, location, text) => {
    const { result } = await load(text);
    expect(refusedAt(result)).toContain(location);
    expect(JSON.stringify(result)).not.toContain("hunter2");
  });

  test.each(INVALID)(
    "the message for %s has a hint",
    { tags: ["wording"] },
    async (_what, _location, text, message) => {
      const problems = await problemsOf(text);
      expect(problems).toContainEqual(expect.stringMatching(message));
      for (const line of problems) expect(line).toMatch(/; \S/);
    },
  );

  test("an extra bracket is reported as one problem", async () => {
    expect(await problemsOf(VALID_CONFIG.replace("zone: a } }", "zone: a } } }"))).toHaveLength(1);
  });

  describe.each([
    ["a missing file", "missing.yaml", "1:1", /does not exist; .*--config/],
    ["a directory", ".", "1:1", /is a directory; specify the file/],
    ["a file that is not UTF-8", "latin1.yaml", "2:1", /not valid UTF-8; save it as UTF-8/],
    ["an endless device", "/dev/zero", "1:1", /larger than 1 MB, .*; specify the correct file/],
  ])("%s", (_what, name, location, message) => {
    async function loadFile(): Promise<LoadResult> {
      const directory = await tempDir();
      await writeFile(join(directory, "latin1.yaml"), Buffer.from("cluster: shop\n# fa\xe7ade\n", "latin1"));
      return loadConfig({ file: resolve(directory, name), env: {}, secrets: "skip" });
    }

    test("is rejected", async () => {
      expect(refusedAt(await loadFile())).toEqual([location]);
    });

    test("has a specific message", { tags: ["wording"] }, async () => {
      expect(await loadFile()).toMatchObject({ problems: [{ message: expect.stringMatching(message) }] });
    });
  });

  test("several errors are reported together, in file order", async () => {
    const problems = await problemsOf(`clustr: shop
nodes:
  n1: { host: 10.0.0.1, port: x }
  2n: { host: 10.0.0.2 }
policy: { at_least: 9 }
postgres: { settings: { fsync: off, port: 1 } }
`);
    expect(problems.map((line) => line.split(" ").slice(0, 2).join(" "))).toEqual([
      "quorate.yaml:1:1 clustr:",
      "quorate.yaml:3:9 nodes.n1.host:",
      "quorate.yaml:3:25 nodes.n1.port:",
      "quorate.yaml:4:3 nodes.2n:",
      "quorate.yaml:5:11 policy.at_least:",
      "quorate.yaml:6:25 postgres.settings.fsync:",
      "quorate.yaml:6:37 postgres.settings.port:",
    ]);
  });
});

describe("passwords", () => {
  const TEXT = `${VALID_CONFIG}postgres: { superuser: { password_file: secret } }\n`;

  async function withSecret(content: string, mode: number): Promise<{ file: string }> {
    const directory = await tempDir();
    await writeFile(join(directory, "quorate.yaml"), TEXT);
    await writeFile(join(directory, "secret"), content);
    await chmod(join(directory, "secret"), mode);
    return { file: join(directory, "quorate.yaml") };
  }

  test("are read from an owner-only file relative to the configuration, and are never printed", async () => {
    const result = await loadConfig({ ...(await withSecret("hunter2\n", 0o600)), env: {}, secrets: "read" });
    if (result.kind === "refused") throw new Error(result.problems.map(formatProblem).join("\n"));
    const node = result.config.nodes[0];
    expect(node?.postgres.superuser.password).toBe("hunter2");
    expect(JSON.stringify(result.config) + inspect(result.config, { depth: 9 })).not.toContain("hunter2");
  });

  describe.each([
    ["writable by the group", "hunter2", 0o660, /has group or world access \(mode 660\); run `chmod 600/],
    ["empty", "\n", 0o600, /is empty; it must contain the password/],
    ["longer than one line", "hunter2\nx\n", 0o600, /more than one line; it must contain only the password/],
  ])("a file that is %s", (_what, content, mode, message) => {
    const loadFile = async () => loadConfig({ ...(await withSecret(content, mode)), env: {}, secrets: "read" });

    test("is rejected", async () => {
      const result = await loadFile();
      expect(new Set(refusedAt(result))).toEqual(new Set(["8:26 postgres.superuser.password_file"]));
      expect(JSON.stringify(result)).not.toContain("hunter2");
    });

    test("has a specific message", { tags: ["wording"] }, async () => {
      expect(await loadFile()).toMatchObject({ problems: [{ message: expect.stringMatching(message) }] });
    });
  });

  test("the group may read the file only if root owns it", async ({ skip }) => {
    const options = { ...(await withSecret("hunter2", 0o440)), env: {}, secrets: "read" } as const;
    const isRoot = process.geteuid?.() === 0;
    if (isRoot) {
      expect(await loadConfig(options)).toMatchObject({ config: { nodes: expect.any(Array) } });
      await chown(join(dirname(options.file), "secret"), 65_534, 0);
    }
    expect(new Set(refusedAt(await loadConfig(options)))).toEqual(new Set(["8:26 postgres.superuser.password_file"]));
    skip(!isRoot, "only root can create a file that root owns");
  });

  test("a missing file is an error only if secrets are read", async () => {
    expect(await problemsOf(TEXT, { secrets: "read" })).toEqual([expect.stringMatching(/password_file: .*\bsecret\b/)]);
    expect(await problemsOf(TEXT)).toEqual([]);
  });

  test("a witness does not need the superuser password", async () => {
    const text = TEXT.replace("policy:", "  w: { host: 10.0.0.9, witness: true }\npolicy:");
    expect(await problemsOf(text, { secrets: "read", node: "w" })).toEqual([]);
    expect(await problemsOf(text, { secrets: "read", node: "n1" })).toEqual([
      expect.stringMatching(/password_file: .*\bsecret\b/),
    ]);
  });

  test("the environment overrides the file, with a warning", async () => {
    const { result } = await load(TEXT, {
      secrets: "read",
      env: { QUORATE_SUPERUSER_PASSWORD: "s3", QUORATE_REPLICATION_PASSWORD: "r3" },
    });
    if (result.kind === "refused") throw new Error("refused");
    expect(result.config.nodes[2]?.postgres.superuser.password).toBe("s3");
    expect(result.config.nodes[2]?.postgres.replication.password).toBe("r3");
    expect(result.warnings.map(({ message }) => message)).toEqual([
      expect.stringMatching(/QUORATE_SUPERUSER_PASSWORD/),
    ]);
  });

  test("of another node are not read", async () => {
    const text = VALID_CONFIG.replace(
      "host: 10.0.0.2,",
      "host: 10.0.0.2, postgres: { superuser: { password_file: /elsewhere } },",
    );
    expect(await problemsOf(text, { secrets: "read", node: "n1" })).toEqual([]);
    expect(await problemsOf(text, { secrets: "read", node: "n2" })).toEqual([
      expect.stringMatching(/password_file: .*\/elsewhere/),
    ]);
  });
});

describe("an oversized file", () => {
  test("with too many nodes is reported as one problem", async () => {
    const nodes = Array.from({ length: 1000 }, (_, i) => `  n${i}: { host: 10.0.0.1 }\n`);
    const problems = await problemsOf(`cluster: shop\nnodes:\n${nodes.join("")}policy: majority\n`);
    expect(problems).toEqual([expect.stringMatching(/^quorate.yaml:2:1 nodes: .*1000.*25/)]);
  });

  test("with a very long key has the key truncated in the message", async () => {
    const [problem = "", ...more] = await problemsOf(`${VALID_CONFIG}? ${"x".repeat(300_000)}\n: 1\n`);
    expect(more).toEqual([]);
    expect(problem).toMatch(/^quorate\.yaml:8:3 xxx.* \.\.\. x+: /);
    expect(problem.length).toBeLessThan(1000);
  });
});

test("a configuration can be read from a pipe", async () => {
  const directory = await tempDir();
  const file = join(directory, "pipe");
  execFileSync("mkfifo", [file]);
  const [result] = await Promise.all([loadConfig({ file, env: {}, secrets: "skip" }), writeFile(file, VALID_CONFIG)]);
  expect(result).toMatchObject({ kind: "loaded", config: { cluster: "shop" } });
});
