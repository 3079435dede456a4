import { appendFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { DRIVERS, driverSettings, libpqParameters } from "../../../../src/admin_client/connection/driver_settings.js";
import { CLIENT_NAMES, clientSettings } from "../../../../src/admin_client/connection/framework_settings.js";
import { registerUri } from "../../../../src/commands/uri.js";
import { uriShape } from "../../../../src/json_output/inspection_schemas.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf } from "../../cli/statuses.js";

const HOSTS = "10.0.0.1:5432,[fd00::2]:5433";
const URI = `postgresql://the%20dba@${HOSTS}/postgres?target_session_attrs=read-write`;

async function uri(args: readonly string[], { isTty = false, sidecar = true } = {}) {
  const cluster = await servedCluster();
  if (sidecar) await cluster.serve("n1", { snapshot: () => JSON.stringify(statusOf({ uri: URI })) });
  return cli(["uri", "-c", cluster.file, ...args], [(program, context) => registerUri(program, context, isTty)]);
}

test("only a terminal gets the hint, and standard output is the same", async () => {
  expect(await uri([])).toMatchObject({ stdout: `${URI}\n`, stderr: expect.not.stringContaining("--driver") });
  expect(await uri([], { isTty: true })).toMatchObject({
    stdout: `${URI}\n`,
    stderr: expect.stringContaining("--driver"),
  });
});

test("libpq gets one URI, which extends the plain one", async () => {
  const json = uriShape.parse(JSON.parse((await uri(["--driver", "libpq", "-o", "json"])).stdout));
  expect(json).toMatchObject({ driver: "libpq", settings: json.uri, uri: expect.stringContaining(`${URI}&`) });
  expect((await uri(["--driver", "libpq"])).stdout).toBe(`${json.uri}\n`);
});

const DIRECT = {
  route: "direct",
  addresses: [{ host: "a", port: 1 }],
  user: "u",
  database: "d",
  preferStandby: false,
} as const;

test.for([
  { detectMs: 300, connect: 2, interval: 1, count: 10, userTimeout: 3000, retries: 3 },
  { detectMs: 1500, connect: 2, interval: 1, count: 10, userTimeout: 3000, retries: 3 },
  { detectMs: 3000, connect: 4, interval: 2, count: 10, userTimeout: 6000, retries: 4 },
  { detectMs: 5000, connect: 7, interval: 3, count: 12, userTimeout: 10_000, retries: 5 },
  { detectMs: 60_000, connect: 80, interval: 40, count: 10, userTimeout: 120_000, retries: 8 },
])("the timeouts for a failure detection timeout of $detectMs ms", ({ detectMs, ...expected }) => {
  expect(libpqParameters({ ...DIRECT, detectMs })).toMatchObject({
    connect_timeout: expected.connect,
    keepalives_interval: expected.interval,
    keepalives_count: expected.count,
    tcp_user_timeout: expected.userTimeout,
  });
  expect(driverSettings("jdbc", { ...DIRECT, detectMs })).toContain(`tcp_retries2=${expected.retries}\n`);
});

test("the command takes the failure detection timeout and Kubernetes from the configuration", async () => {
  const { file } = await servedCluster();
  await appendFile(file, "\ntimings: { detect: 4s }\nkubernetes: { config_map: pg, bootstrap_config_map: b }\n");
  const args = ["uri", "-c", file, "--driver", "libpq", "-U", "shop", "--pgbouncer", "pg-pooler:5432"];
  expect(await cli(args, [registerUri])).toMatchObject({ stdout: expect.stringContaining("tcp_user_timeout=24000\n") });
});

test.for(["libpq", "psycopg", "asyncpg", "jdbc", "pgx", "rails"] as const)(
  "%s ends a statement that was sent to a dead pod of a Service",
  (driver) => {
    expect(driverSettings(driver, { ...DIRECT, route: "pgbouncer", isService: true })).toMatch(
      /user_timeout|retries2/i,
    );
  },
);

test("names, IPv6 addresses and ports survive in database.yml", async () => {
  const { stdout } = await uri(["--driver", "rails", "-d", 'a: "b" #c', "--prefer-standby"]);
  expect(parse(stdout).production).toMatchObject({
    host: "10.0.0.1,fd00::2",
    port: "5432,5433",
    username: "the dba",
    database: 'a: "b" #c',
    target_session_attrs: "prefer-standby",
  });
});

test.for(DRIVERS)(
  "%s through a proxy needs no sidecar, and has no timeout that ends a blocked COPY",
  async (driver) => {
    const run = await uri(["--driver", driver, "-U", "shop", "--proxy", "db.example:5000"], { sidecar: false });
    expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining("db.example") });
    expect(run.stdout).not.toMatch(/user_timeout/i);
    expect(/read-write|targetServerType=primary/.test(run.stdout)).toBe(driver !== "node-postgres");
    const reads = await uri(["--driver", driver, "-U", "shop", "--proxy", "a:1", "--prefer-standby"], {
      sidecar: false,
    });
    expect(reads).toMatchObject({
      code: 0,
      stdout: expect.not.stringMatching(/target_session_attrs|targetServerType/),
    });
  },
);

test.for([
  ["--driver node-postgres", "driver_needs_proxy"],
  ["--proxy a:1", "driver_required"],
  ["--driver graphile-worker --pgbouncer a:1", "driver_needs_session"],
  ["--sslmode verify-full", "ca_file_required"],
] as const)("%s fails with %s", async ([args, code]) => {
  const run = await uri(args.split(" "));
  expect([run.code, errorCode(run), run.stdout]).toEqual([64, code, ""]);
});

test.for([
  "odbc",
  "pgx --proxy a",
  "pgx --proxy a:0",
  "pgx --proxy a:65536",
  "pgx --proxy fd00::1:5432",
  "pgx --proxy a:1,b:2",
  "pgx --proxy a:1 --pgbouncer a:2",
  "pgx --pgbouncer a:1 --prefer-standby",
])("--driver %s is a usage error", async (args) => {
  expect(await uri(["--driver", ...args.split(" ")])).toMatchObject({ code: 64, stdout: "" });
});

test.for(["prisma", "knex", "typeorm", "pg-boss", "graphile-worker", "postgres.js"])(
  "%s needs a proxy",
  async (name) => {
    const args = ["--driver", name, "-o", "json"];
    expect(errorCode(await uri(args))).toBe("driver_needs_proxy");
    const json = uriShape.parse(JSON.parse((await uri([...args, "--proxy", "127.0.0.1:5000"])).stdout));
    expect(json).toMatchObject({ driver: name, settings: expect.stringContaining("port: 5000,") });
  },
);

test.for(["django", "sqlalchemy", "pdo"])("%s gets all hosts and libpq's timeouts", async (name) => {
  const { stdout } = await uri(["--driver", name]);
  for (const part of ["10.0.0.1,fd00::2", "5432,5433", "the dba", "tcp_user_timeout", "read-write"])
    expect(stdout).toContain(part);
});

test.for(CLIENT_NAMES)("%s verifies the server with the given CA", (name) => {
  const settings = clientSettings(name, {
    ...DIRECT,
    route: "proxy",
    tls: { mode: "verify-full", caFile: "/c/a.crt" },
  });
  expect(settings).toContain("/c/a.crt");
  expect(settings).toMatch(/sslmode\W+verify-full|ssl: \{ ca: .*, host: "a" \}/);
});

test("a path survives in a URI and in database.yml", () => {
  const to = { ...DIRECT, tls: { mode: "verify-ca", caFile: "/a b/c&d: #e" } } as const;
  expect(new URL(driverSettings("libpq", to)).searchParams.get("sslrootcert")).toBe(to.tls.caFile);
  expect(parse(driverSettings("rails", to)).production).toMatchObject({ sslrootcert: to.tls.caFile });
});

test.for([
  ["--proxy 127.0.0.1:5000", "verify-full", import.meta.filename],
  ["--pgbouncer 10.0.0.9:6432 --ca-file /ca", "verify-full", "/ca"],
  ["--pgbouncer 127.0.0.1:6432", null, null],
  ["--pgbouncer 127.0.0.1:6432 --sslmode verify-ca", "verify-ca", import.meta.filename],
  ["--proxy a:1 --sslmode prefer", null, null],
] as const)("with tls, %s has sslmode %s", async ([args, mode, caFile]) => {
  const file = join(await tempDir(), "quorate.yaml");
  const nodes = "nodes: { n1: { host: a }, n2: { host: b }, n3: { host: c } }";
  await writeFile(
    file,
    `cluster: c\npolicy: majority\n${nodes}\ntls: { ca: ${import.meta.filename}, cert: /c, key: /k }\n`,
  );
  const { stdout } = await cli(["uri", "-c", file, "--driver", "libpq", "-U", "u", ...args.split(" ")], [registerUri]);
  const { searchParams } = new URL(stdout);
  expect([searchParams.get("sslmode"), searchParams.get("sslrootcert")]).toEqual([mode, caFile]);
});

test("a client of a pooler's Service outlasts the hold of a major upgrade", () => {
  const { tcp_user_timeout, connect_timeout } = libpqParameters({ ...DIRECT, route: "pgbouncer", isService: true });
  expect({ tcp_user_timeout, connect_timeout }).toEqual({ tcp_user_timeout: 9000, connect_timeout: 30 });
});
