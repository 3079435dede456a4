import { X509Certificate } from "node:crypto";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { KubernetesApi, type StringMap } from "../../../../src/features/kubernetes/api.js";
import { secretsShape } from "../../../../src/features/kubernetes/schema.js";
import { newAuthority } from "../../../../src/platform/tls/authority.js";
import { readMaterial } from "../../../../src/platform/tls/material.js";
import { cli, errorCode } from "../../cli/cli_run.js";
import { DAY_MS } from "../../grpc/certificates.js";
import { until } from "../../grpc/test_peers.js";
import { MockApi, type MockRequest } from "./mock_api.js";

// OpenSSL reads the real clock, and these tests advance another one.
vi.mock("../../../../src/platform/tls/handshake.js", () => ({ tryHandshake: async () => undefined }));

const NODES = ["--certificate", "pg-tls=nodes,pg-rw.ns.svc,*.pg.ns.svc,fd00:0::1"];
const ALL = [
  ...NODES,
  ...["--certificate", "pg-pooler-tls=pooler,pg-pooler.ns.svc", "--certificate", "pg-witness-tls=node/pg-witness-0"],
  ...["--password", "pg-superuser", "--password", "pg-pooler-auth=quorate_pooler"],
  ...["--connection", "pg-app=postgresql://app@pg-pooler.ns.svc:5432/app?sslmode=require"],
];
const CERTIFICATES = ["pg-tls", "pg-pooler-tls", "pg-witness-tls"];
const NAMES = ["pg-ca", ...CERTIFICATES, "pg-superuser", "pg-pooler-auth", "pg-app"];
const LABELS = { "app.kubernetes.io/managed-by": "quorate", "app.kubernetes.io/instance": "pg" };
const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const WAIT_MS = 20_000;

const isWrite = ({ verb }: MockRequest) => verb !== "get";
const recode = (values: StringMap, from: BufferEncoding, to: BufferEncoding): StringMap =>
  Object.fromEntries(Object.entries(values).map(([key, text]) => [key, Buffer.from(text, from).toString(to)]));
const data = (values: StringMap) => ({ data: recode(values, "utf8", "base64") });

/** The keys that are derived from the chart's URI for the pooler, with the default timings. */
function withTimeouts(uri: string) {
  const keepalives = "keepalives_idle=1&keepalives_interval=1&keepalives_count=10";
  const jdbc = `user=app&connectTimeout=1&tcpKeepAlive=true&prepareThreshold=0&password=${new URL(uri).password}`;
  return {
    "uri-libpq": `${uri}&connect_timeout=30&${keepalives}&tcp_user_timeout=9000`,
    "uri-pgx": `${uri}&connect_timeout=5`,
    "uri-jdbc": `jdbc:postgresql://pg-pooler.ns.svc:5432/app?sslmode=require&${jdbc}`,
  };
}

async function setUp() {
  const mock = await MockApi.start();
  const read = (name: string) => recode(mock.get("secrets", name)?.data ?? {}, "base64", "utf8");
  const command = (args: readonly string[]) => cli(["kubernetes", "secrets", "--cluster", "pg", ...args], [], mock.env);
  const run = async (...args: string[]) => {
    const output = await command([...args, "-o", "json"]);
    const { secrets, errors } = secretsShape.parse(JSON.parse(output.stdout));
    expect([output.code, errorCode(output)]).toEqual(errors[0] === undefined ? [0, null] : [1, errors[0].code]);
    const changed = secrets.filter(({ action }) => action !== "kept").map(({ name }) => name);
    return { changed, errors: errors.map(({ code }) => code) };
  };
  /** Validates the keys of a Secret as a sidecar or pooler validates its files. */
  const expectValid = async (name: string, node: string | null) => {
    const files = { read: async (key: string) => ({ text: read(name)[key] ?? "", uid: 0, mode: 0o440 }) };
    const paths = { ca: "ca.crt", cert: "tls.crt", key: "tls.key" };
    expect(await readMaterial(paths, { cluster: "pg", node, nowMs: Date.now() }, files)).toMatchObject({
      kind: "read",
    });
    expect(read(name)["ca.crt"]).toBe(read("pg-ca")["ca.crt"]);
  };
  const expectComplete = async () => {
    await expectValid("pg-tls", "pg-7");
    await expectValid("pg-witness-tls", "pg-witness-0");
    await expectValid("pg-pooler-tls", null);
    const password = expect.stringMatching(/^[A-Za-z0-9]{32}$/);
    expect(read("pg-superuser")).toEqual({ password });
    const userlist = `"quorate_pooler" "${read("pg-pooler-auth").password}"\n`;
    expect(read("pg-pooler-auth")).toEqual({ password, username: "quorate_pooler", "userlist.txt": userlist });
    const uri = `postgresql://app:${read("pg-app").password}@pg-pooler.ns.svc:5432/app?sslmode=require`;
    const host = "pg-pooler.ns.svc";
    expect(read("pg-app")).toEqual({
      password,
      username: "app",
      dbname: "app",
      host,
      port: "5432",
      uri,
      ...withTimeouts(uri),
    });
  };
  const leaf = (name: string, key = "tls.crt") => new X509Certificate(read(name)[key] ?? "");
  return { mock, read, leaf, command, run, expectValid, expectComplete };
}

function advanceDays(days: number): void {
  vi.setSystemTime(Date.now() + days * DAY_MS);
  onTestFinished(() => void vi.useRealTimers());
}

test("creates all Secrets without printing their values, and writes nothing the second time", async () => {
  const { mock, read, leaf, command, run, expectComplete } = await setUp();
  const { code, stdout, stderr } = await command(ALL);
  expect([code, stderr]).toEqual([0, ""]);
  await expectComplete();
  for (const name of NAMES) {
    expect(stdout).toContain(name);
    for (const key of ["password", "ca.key", "tls.key"]) expect(stdout).not.toContain(read(name)[key] ?? "PRIVATE");
    expect(mock.get("secrets", name)?.metadata.labels).toEqual(LABELS);
    expect(mock.get("secrets", name)?.metadata.ownerReferences).toBeUndefined();
  }
  expect(new Set(NAMES.slice(-3).map((name) => read(name).password)).size).toBe(3);
  expect(new Date(leaf("pg-ca", "ca.crt").validTo).getFullYear() - new Date().getFullYear()).toBeGreaterThanOrEqual(10);
  expect(leaf("pg-tls").checkHost("pg-rw.ns.svc")).toBeDefined();
  expect(leaf("pg-pooler-tls").checkHost("pg-pooler.ns.svc")).toBeDefined();
  expect(leaf("pg-pooler-tls").keyUsage).toContain(SERVER_AUTH);

  mock.requests.length = 0;
  expect(await run(...ALL)).toEqual({ changed: [], errors: [] });
  expect(mock.requests.filter(isWrite)).toEqual([]);
});

describe("a certificate is replaced", () => {
  test("when less than a third of its validity remains, after its expiry, and with --renew", async () => {
    const { read, run, expectComplete } = await setUp();
    await run(...ALL, "--days", "90");
    const lasting = () => ["pg-ca", ...NAMES.slice(-3)].map(read);
    const before = lasting();
    advanceDays(59);
    expect(await run(...ALL)).toEqual({ changed: [], errors: [] });
    for (const [days, ...flags] of [[2], [400], [0, "--renew"]] as const) {
      advanceDays(days);
      expect(await run(...ALL, ...flags)).toEqual({ changed: CERTIFICATES, errors: [] });
      await expectComplete();
    }
    expect(lasting()).toEqual(before);
  });

  test("when a name is added, removed or changed, or its key is damaged, but not for another order", async () => {
    const { mock, run, expectValid } = await setUp();
    const changed = async (names: string) => (await run("--certificate", `pg-tls=${names}`)).changed;
    await changed("nodes,a,b");
    expect(await changed("nodes,B,a,a")).toEqual([]);
    for (const names of ["nodes,a,b,c", "nodes,a", "nodes,10.0.0.1", "pooler,10.0.0.1", "nodes"])
      expect(await changed(names)).toEqual(["pg-tls"]);
    mock.patch("secrets", "pg-tls", data({ "tls.key": "junk" }));
    expect(await changed("nodes")).toEqual(["pg-tls"]);
    await expectValid("pg-tls", "pg-0");
  });
});

describe("the CA", () => {
  test.each([
    ["ca_missing", async (mock: MockApi) => mock.delete("secrets", "pg-ca")],
    ["ca_invalid", async (mock: MockApi) => mock.patch("secrets", "pg-ca", { data: { "ca.key": null } })],
    ["ca_invalid", async () => advanceDays(7310)],
    [
      "ca_mismatch",
      async (mock: MockApi) => {
        const { cert, key } = await newAuthority("pg", Date.now());
        mock.patch("secrets", "pg-ca", data({ "ca.crt": cert, "ca.key": key }));
      },
    ],
  ])("is not replaced, and no certificate is issued: %s", async (code, damage) => {
    const { mock, run } = await setUp();
    await run("--certificate", "pg-witness-tls=node/pg-witness-0");
    await damage(mock);
    mock.requests.length = 0;
    expect(await run(...ALL, "--renew")).toEqual({ changed: NAMES.slice(-3), errors: [code] });
    expect(mock.requests.filter(isWrite).map(({ name }) => name)).toEqual(NAMES.slice(-3));
  });

  test("can be rotated in three steps, with both CAs in ca.crt", async () => {
    const { mock, read, run, expectComplete } = await setUp();
    await run(...ALL);
    const { cert, key } = await newAuthority("pg", Date.now());
    for (const [values, ...flags] of [
      [{ "ca.crt": `${read("pg-ca")["ca.crt"]}${cert}` }],
      [{ "ca.key": key }, "--renew"],
      [{ "ca.crt": cert }],
    ] as const) {
      mock.patch("secrets", "pg-ca", data(values));
      expect(await run(...ALL, ...flags)).toEqual({ changed: CERTIFICATES, errors: [] });
      await expectComplete();
    }
  });
});

test("keeps an existing password and other keys, and updates what is derived from it", async () => {
  const { mock, read, run } = await setUp();
  const password = 'p@ss "%41"/ü';
  for (const name of ["app", "auth"])
    mock.put("secrets", name, { metadata: { labels: LABELS }, ...data({ password, host: "old", note: "mine" }) });
  const args = ["--connection", "app=postgres://a%40b@[fd00::1]/my%20db", "--password", 'auth=a"b'];
  expect(await run(...args)).toEqual({ changed: ["auth", "app"], errors: [] });
  const { uri = "", ...fields } = read("app");
  expect(new URL(fields["uri-jdbc"]?.slice("jdbc:".length) ?? "").searchParams.get("password")).toBe(password);
  expect(fields).toMatchObject({
    password,
    username: "a@b",
    dbname: "my db",
    host: "fd00::1",
    port: "5432",
    note: "mine",
  });
  expect(decodeURIComponent(new URL(uri).password)).toBe(password);
  expect(read("auth")["userlist.txt"]).toBe('"a""b" "p@ss ""%41""/ü"\n');
  mock.patch("secrets", "auth", data({ password: "line\n" }));
  expect(await run(...args)).toEqual({ changed: [], errors: ["password_invalid"] });
});

describe("the connection strings with timeouts", () => {
  const uri = "postgresql://app:old@pg-pooler.ns.svc:5432/app?sslmode=require";
  const connection = (text: string) => ["--connection", `pg-app=${text.replace(":old", "")}`];
  const released = { password: "old", username: "app", dbname: "app", host: "pg-pooler.ns.svc", port: "5432", uri };

  test("are added to a Secret of 0.7.0, and follow its password and the failure detection timeout", async () => {
    const { mock, read, run } = await setUp();
    mock.put("secrets", "pg-app", { metadata: { labels: LABELS }, ...data(released) });
    await run(...connection(uri));
    expect(read("pg-app")).toEqual({ ...released, ...withTimeouts(uri) });
    mock.patch("secrets", "pg-app", data({ password: "new" }));
    await run(...connection(uri));
    expect(read("pg-app")).toMatchObject(withTimeouts(uri.replace("old", "new")));
    const withDetect = (QUORATE_DETECT: string) =>
      cli(["kubernetes", "secrets", "--cluster", "pg", ...connection(uri)], [], { ...mock.env, QUORATE_DETECT });
    expect(errorCode(await withDetect("4"))).toBe("invalid_argument");
    await withDetect("4s");
    expect(read("pg-app")["uri-libpq"]).toMatch(/tcp_user_timeout=24000$/);
  });

  test.each([{ metadata: { labels: {} } }, { metadata: { labels: LABELS }, immutable: true }])(
    "are left out of the otherwise complete Secret %o, with a warning",
    async (secret) => {
      const { mock, command } = await setUp();
      mock.put("secrets", "pg-app", { ...secret, ...data(released) });
      expect(await command(connection(uri))).toMatchObject({ code: 0, stderr: expect.stringContaining("uri-libpq") });
      expect(mock.requests.filter(isWrite)).toEqual([]);
    },
  );

  test("ask for the primary without a pooler, and keep the given parameters", async () => {
    const { read, run } = await setUp();
    const given = "target_session_attrs=read-write&connect_timeout=9&application_name=a%20b";
    await run("--connection", `pg-app=postgresql://app@pg-rw/app?${given}`);
    const query = (key: string) => read("pg-app")[key]?.split("?")[1];
    expect(query("uri-pgx")).toBe(given);
    expect(query("uri-libpq")).toMatch(new RegExp(`^${given}&keepalives_idle=.*&tcp_user_timeout=3000$`));
    expect(query("uri-jdbc")).toMatch(/^ApplicationName=a%20b&user=app&targetServerType=primary&/);
  });
});

test.each([{}, { ...LABELS, "app.kubernetes.io/instance": "other" }])(
  "never writes to a Secret with the labels %o, and uses it if it is complete",
  async (labels) => {
    const { mock, run } = await setUp();
    const foreign = ["pg-tls", "pg-superuser", "pg-app"];
    for (const name of foreign) mock.put("secrets", name, { metadata: { labels }, ...data({ password: "theirs" }) });
    const changed = NAMES.filter((name) => !foreign.includes(name));
    expect(await run(...ALL)).toEqual({ changed, errors: ["secret_not_owned", "secret_not_owned"] });
    expect(mock.requests.filter(isWrite).map(({ name }) => name)).toEqual(changed);
  },
);

test.each(NAMES)("a run that is delayed before it creates %s uses the values of a concurrent run", async (name) => {
  const { mock, read, run, expectComplete } = await setUp();
  let delayed = false;
  mock.freeze((request) => {
    if (delayed || !isWrite(request) || request.name !== name) return false;
    delayed = true;
    return true;
  });
  const loser = run(...ALL);
  await until("the first write", () => delayed, WAIT_MS);
  expect((await run(...ALL)).errors).toEqual([]);
  const winner = NAMES.map(read);
  mock.recover();
  expect(await loser).toEqual({ changed: NAMES.slice(0, NAMES.indexOf(name)), errors: [] });
  expect(NAMES.map(read)).toEqual(winner);
  await expectComplete();
});

test("a Secret that another client replaces between the read and the write is not overwritten", async () => {
  const { mock, read, run } = await setUp();
  await run("--password", "auth");
  mock.freeze(isWrite);
  const running = run("--password", "auth=pooler");
  await until("the patch", () => mock.requests.some(({ verb }) => verb === "patch"), WAIT_MS);
  mock.put("secrets", "auth", data({ password: "theirs" }));
  mock.recover();
  expect(await running).toEqual({ changed: [], errors: ["secret_not_owned"] });
  expect(read("auth")).toEqual({ password: "theirs" });
});

test.each(NAMES)("a run that ended before it wrote %s is completed by the next", async (name) => {
  const { mock, run, expectComplete } = await setUp();
  const remaining = NAMES.slice(NAMES.indexOf(name));
  mock.fail(422, (request) => isWrite(request) && remaining.includes(request.name));
  expect((await run(...ALL)).errors).toContain("kubernetes_api_failed");
  mock.recover();
  expect(await run(...ALL)).toEqual({ changed: remaining, errors: [] });
  await expectComplete();
});

test("retries while access is denied or the server is down, until --timeout", async () => {
  const { mock, run, expectValid } = await setUp();
  mock.fail(403);
  expect(await run(...NODES, "--timeout", "200ms")).toEqual({ changed: [], errors: ["kubernetes_api_failed"] });
  await mock.stop();
  mock.requests.length = 0;
  expect(await run(...NODES, "--timeout", "200ms")).toEqual({ changed: [], errors: ["kubernetes_api_failed"] });
  const find = vi.spyOn(KubernetesApi.prototype, "find");
  onTestFinished(() => find.mockRestore());
  const running = run(...NODES);
  await until("a refused connection", () => find.mock.settledResults[0]?.type === "rejected", WAIT_MS);
  await mock.listen();
  await until("two denied requests", () => mock.requests.length >= 2, WAIT_MS);
  mock.recover();
  expect(await running).toEqual({ changed: ["pg-ca", "pg-tls"], errors: [] });
  await expectValid("pg-tls", "pg-0");
});

test("invalid arguments are rejected before any request", async () => {
  const { mock, command } = await setUp();
  for (const args of [
    [],
    ["--cluster", "pg-", "--password", "a"],
    ["--password", "Upper"],
    ["--password", "a="],
    ["--password", "a", "--password", "a=user"],
    ["--password", "pg-ca", ...NODES],
    ["--certificate", "a"],
    ["--certificate", "a=node"],
    ["--certificate", "a=nodes,"],
    ["--certificate", "a=nodes,a b"],
    ["--connection", "a=mysql://app@host/app"],
    ["--connection", "a=postgresql://host/app"],
    ["--connection", "a=postgresql://app@host"],
    ["--connection", "a=postgresql://app@host/%"],
    ["--connection", "a=postgresql://app:hunter2@host/app"],
    ["--connection", "a=postgresql://app@host/app?password=hunter2"],
  ]) {
    const { code, stderr } = await command(args);
    expect([args, code]).toEqual([args, 64]);
    expect(stderr).not.toContain("hunter2");
  }
  expect(mock.requests).toEqual([]);
});

test("fails outside a pod", async () => {
  const run = await cli(["kubernetes", "secrets", "--cluster", "pg", "--password", "a"]);
  expect([run.code, errorCode(run)]).toEqual([1, "not_in_pod"]);
});
