/** Every command that logs in with a user's connection string, against a server that requests a cleartext password. */
import { writeFile } from "node:fs/promises";
import { Socket } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { readSource } from "../../../src/features/adoption/command/source_input.js";
import { registerAdopt, registerLeave } from "../../../src/features/adoption/command.js";
import { findPrimary } from "../../../src/features/adoption/service/source/connection.js";
import { feed } from "../../../src/features/feed/index.js";
import { registerMigration } from "../../../src/features/migration/command.js";
import { sourceAddress } from "../../../src/features/migration/service/source_address.js";
import { connectionErrorMessage } from "../../../src/platform/errors.js";
import { issue, newAuthority } from "../../../src/platform/tls/authority.js";
import { parseConninfo } from "../../../src/postgres/session/conninfo.js";
import { passwordServer } from "../../support/password_server.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";

type Env = Readonly<Record<string, string>>;

/** Each returns its error message. */
const CALLERS: Readonly<Record<string, (text: string, env: Env) => Promise<string>>> = {
  "adopt --plan": async (text, env) => (await cli(["adopt", "--plan", text], [registerAdopt], env)).stderr,
  "migrate check": async (text, env) =>
    (await cli(["migrate", "check", text, "-c", "/dev/null"], [registerMigration], env)).stderr,
  "quorate/feed": async (uri) => {
    // A failed connection is reported and repeated.
    const stop = new AbortController();
    const onNote = (note: string) => stop.abort(note);
    try {
      for await (const _ of feed({ uri, publication: "shop", slot: "shop", signal: stop.signal, onNote })) break;
      return String(stop.signal.reason);
    } catch (error) {
      return connectionErrorMessage(error);
    }
  },
};

const authority = await newAuthority("shop", Date.now());
const request = { cluster: "shop", identity: { kind: "nodes" }, days: 1, nowMs: Date.now() } as const;
const certificate = await issue(authority, { ...request, hosts: ["db.example"] });
const otherAuthority = await newAuthority("other", Date.now());

async function homeDirectory(): Promise<string> {
  const home = await tempDir();
  await writeFile(join(home, "ca.crt"), authority.cert);
  await writeFile(join(home, "other.crt"), otherAuthority.cert);
  await writeFile(join(home, "empty"), "");
  await writeFile(join(home, "my pgpass"), "127.0.0.1:*:*:boss:sesame\n", { mode: 0o600 });
  await writeFile(join(home, "public"), "*:*:*:*:sesame\n", { mode: 0o644 });
  await writeFile(join(home, ".pg_service.conf"), "[strict]\nsslmode=verify-full\n[old]\nuser=boss\npassword=sesame\n");
  return home;
}

describe.each(Object.entries(CALLERS))("%s", (_, caller) => {
  /** In the string and the variables, PORT and HOME stand for those of the test. */
  async function run(text: string, { tls = false, env = {} as Env, code = "28P01" } = {}) {
    const [server, HOME] = [await passwordServer(tls ? certificate : undefined, code), await homeDirectory()];
    const expand = (each: string) => each.replaceAll("PORT", String(server.port)).replaceAll("HOME", HOME);
    const variables = {
      HOME,
      ...Object.fromEntries(Object.entries(env).map(([name, value]) => [name, expand(value)])),
    };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    const message = await caller(expand(text), variables);
    expect(message).not.toContain("sesame");
    return { ...server, message };
  }
  const KEYWORDS = "host=127.0.0.1 port=PORT user=boss password=sesame";
  const URI = "postgresql://boss:sesame@127.0.0.1:PORT/shop";
  const NAMED = "host=db.example hostaddr=127.0.0.1 port=PORT user=boss password=sesame";

  test.each([
    ["sslmode=require", "sslmode"],
    ["sslmode=verify-ca", "sslmode"],
    ["sslmode=verify-full", "sslmode"],
    ["sslmode=verify_full", "sslmode"],
    ["sslmode=", "sslmode"],
    ["requiressl=1", "sslmode"],
    ["sslrootcert=HOME/ca.crt", "sslmode"],
    ["service=strict", "sslmode"],
    ["service=none", "service"],
    ["channel_binding=require", "channel_binding"],
    ["require_auth=scram-sha-256", "require_auth"],
    ["require_auth=!password", "require_auth"],
    ["require_auth=gss", "require_auth"],
    ["gssencmode=require", "gssencmode"],
    ["sslcertmode=require", "sslcertmode"],
    ["sslrootcert=HOME/none", "sslrootcert"],
    ["sslrootcert=HOME/empty", "sslrootcert"],
  ])("sends no password without TLS, given %s in either form", async (parameter, named) => {
    for (const text of [`${KEYWORDS} ${parameter}`, `${URI}?${parameter}`]) {
      const { passwords, message } = await run(text);
      expect([passwords(), message]).toEqual([[], expect.stringContaining(named)]);
    }
  });

  test.each([
    { PGSSLMODE: "require" },
    { PGREQUIRESSL: "1" },
    { PGCHANNELBINDING: "require" },
    { PGREQUIREAUTH: "scram-sha-256" },
    { PGGSSENCMODE: "require" },
    { PGSERVICE: "strict" },
  ] as Env[])("sends no password without TLS, given %j", async (env) => {
    expect((await run(URI, { env })).passwords()).toEqual([]);
  });

  test.each([
    `${KEYWORDS} sslmode=verify-full sslrootcert=HOME/ca.crt`,
    `${NAMED} sslmode=verify-full`,
    `${NAMED} sslmode=verify-ca`,
    `${NAMED} sslmode=verify-full sslrootcert=HOME/other.crt`,
    `${NAMED} sslmode=require sslrootcert=HOME/other.crt`,
    `${NAMED} sslmode=verify-full sslrootcert=HOME/ca.crt sslcrl=HOME/none`,
    `${NAMED} sslmode=require channel_binding=require`,
  ])("sends no password to an unverified server: %s", async (text) => {
    expect((await run(text, { tls: true })).passwords()).toEqual([]);
  });

  test.each([
    [KEYWORDS, {}],
    [`${URI}?sslmode=require`, {}],
    [`${URI}?sslmode=no-verify`, {}],
    [`${URI}?sslmode=verify-ca&sslrootcert=HOME/ca.crt`, {}],
    [`${NAMED} sslmode=verify-full sslrootcert=HOME/ca.crt`, {}],
    [NAMED, { PGSSLMODE: "verify-full", PGSSLROOTCERT: "HOME/ca.crt" }],
  ])("logs in with TLS: %s %j", async (text, env) => {
    const { logins } = await run(text, { tls: true, env });
    expect(logins[0]).toMatchObject({ tls: true, password: "sesame" });
    expect(logins.filter(({ tls }) => !tls)).toEqual([]);
  });

  test("does not repeat a rejected password without TLS", async () => {
    const { logins } = await run(URI, { tls: true, code: "28000" });
    expect(new Set(logins.map(({ tls }) => tls))).toEqual(new Set([true]));
  });

  test.each([
    ["host=127.0.0.1 port=PORT user=boss password='it\\'s'", {}, "it's"],
    [" host = 127.0.0.1 port = PORT user=boss password=a\\ b keepalives_count=3 sslmode=disable", {}, "a b"],
    ["postgres://boss@127.0.0.1:PORT?password=a+b%26", { PGPASSWORD: "other" }, "a+b&"],
    ["postgres://boss@127.0.0.1:PORT", { PGPASSWORD: "sesame" }, "sesame"],
    ["postgres://boss@127.0.0.1:PORT", { PGPASSFILE: "HOME/my pgpass" }, "sesame"],
    ["postgres://boss@127.0.0.1:PORT?passfile=HOME/my%20pgpass", {}, "sesame"],
    ["host=127.0.0.1 port=PORT user=boss passfile='HOME/my pgpass'", {}, "sesame"],
    ["host=127.0.0.1 port=PORT user=boss passfile=HOME/public", {}, null],
    ["service=old", { PGHOST: "127.0.0.1", PGPORT: "PORT" }, "sesame"],
  ])("finds the password of %s %j", async (text, env, password) => {
    expect((await run(text, { env })).logins[0]).toMatchObject({ password, startup: { user: "boss" } });
  });

  test.each([
    ["", [true, 60_000, undefined, undefined]],
    ["keepalives_idle=5 keepalives_interval=2 keepalives_count=3", [true, 5_000, 2_000, 3]],
    ["keepalives=0 keepalives_idle=0 keepalives_interval=0 keepalives_count=-1", [false, 60_000, undefined, undefined]],
  ])("sets the TCP keepalives of %j", async (parameters, expected) => {
    using setKeepAlive = vi.spyOn(Socket.prototype, "setKeepAlive");
    await run(`${KEYWORDS} ${parameters}`);
    expect(setKeepAlive).toHaveBeenLastCalledWith(...expected);
  });

  test("sends the options of the user before its own", async () => {
    const { logins } = await run(`${KEYWORDS} options='-c search_path=mine' application_name=me`);
    const options = expect.stringMatching(/^-c search_path=mine .*-c search_path=/);
    expect(logins[0]?.startup).toMatchObject({ options, application_name: "me" });
  });

  test.each([
    "host=127.0.0.1 port=PORT password=open sesame",
    "host=127.0.0.1 port=PORT password=open sesame=1",
    "host=127.0.0.1 port=PORT password='open sesame",
    "postgresql://127.0.0.1:sesame/1@127.0.0.1:PORT",
    "postgresql://127.0.0.1:PORT/?sesame=1@127.0.0.1:PORT",
    "postgresql://127.0.0.1:PORT?password=open&sesame",
    "postgresql+psycopg://boss:open sesame@127.0.0.1:PORT",
    `${URI}?sslmod=require`,
    `${URI}?connect_timeout=soon`,
  ])("refuses %s without connecting", async (text) => {
    expect((await run(text)).logins).toEqual([]);
  });
});

test("adopt --from sends no cleartext password, even with TLS", async () => {
  const { port, logins } = await passwordServer(certificate);
  const source = await readSource(`host=127.0.0.1 port=${port} password=sesame sslmode=require`, {});
  await expect(findPrimary(source, undefined)).rejects.toMatchObject({ code: "source_unreachable" });
  expect(logins).toMatchObject([{ tls: true, password: null }]);
});

test("the stored address of a migration has the TLS settings of the environment, but not its password", () => {
  const env = { PGSSLMODE: "verify-full", PGSSLROOTCERT: "/ca.crt", PGPASSWORD: "sesame", PGOPTIONS: "-c a=b" };
  const expected = { host: "a,b", port: "1,1", sslmode: "verify-full", sslrootcert: "/ca.crt" };
  expect(parseConninfo(sourceAddress("host=a,b port=1", env))).toEqual(expected);
  for (const text of ["user=boss", "host=a sslpassword=sesame", "host=a target_session_attrs=standby"])
    expect(() => sourceAddress(text, {})).toThrow(expect.objectContaining({ code: "invalid_address" }));
});

test.each([
  "host=a password=open sesame",
  "host=a,b port=1,2,3",
  "postgres://a?options=-c%20b=c",
  "postgres://a?ssl=1",
])("uninstall refuses --standby %s, with which PostgreSQL could not stream", async (text) => {
  const result = await cli(["uninstall", "--standby", text], [registerLeave()]);
  expect([errorCode(result), result.stderr.includes("sesame")]).toEqual(["invalid_argument", false]);
});
