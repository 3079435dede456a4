import { describe, expect, it } from "vitest";
import { PGBOUNCER_SETTINGS, pgbouncerSettings } from "../../../../../src/config/pgbouncer_settings.js";
import { parseLines } from "../../../../../src/features/pooler/service/database_lines.js";
import { hostsText } from "../../../../../src/features/pooler/service/hosts_file.js";
import { checkSettings, checkVersion } from "../../../../../src/features/pooler/service/settings.js";

/** SHOW CONFIG of PgBouncer 1.18 with Debian's default configuration. */
const DEBIAN = new Map<string, unknown>([
  ["pool_mode", "session"],
  ["server_login_retry", "15"],
  ["query_wait_timeout", "120"],
  ["server_connect_timeout", "15"],
  ["server_check_delay", "30"],
  ["server_check_query", "select 1"],
]);
const RECOMMENDED = new Map<string, unknown>([
  ...Object.entries(PGBOUNCER_SETTINGS).map(([name, value]) => [name, String(value)] as const),
  ["server_check_query", "<empty>"],
]);
const summarize = (findings: ReturnType<typeof checkSettings>) => findings.map(({ kind, next }) => `${kind}: ${next}`);

describe("quorate pooler --check", () => {
  it("reports the settings to change in Debian's default configuration", () => {
    expect(summarize(checkSettings(DEBIAN, 60_000))).toEqual([
      "wrong: pool_mode = transaction",
      "wrong: server_login_retry = 0.1",
      "better: server_connect_timeout = 3",
      "better: server_check_delay = 0",
      "better: tcp_keepalive = 1, tcp_keepidle = 2, tcp_keepintvl = 1, tcp_keepcnt = 3",
      "better: ignore_startup_parameters = extra_float_digits",
    ]);
    expect(summarize(checkSettings(new Map([...RECOMMENDED, ["server_check_query", ""]]), 60_000))).toEqual([
      "better: server_check_query = select 1",
    ]);
    expect(summarize(checkSettings(new Map([...DEBIAN, ["query_wait_timeout", "30"]]), 60_000))).toContain(
      "wrong: query_wait_timeout = 60",
    );
    expect(checkSettings(new Map([...RECOMMENDED, ["query_wait_timeout", "0"]]), 60_000)).toEqual([]);
    expect(checkSettings(RECOMMENDED, 60_000)).toEqual([]);
  });

  it.each([
    ["tcp_keepalive", "0", "tcp_keepalive"],
    ["tcp_keepidle", "0", "tcp_keepalive"],
    ["tcp_keepintvl", "75", "tcp_keepalive"],
    ["ignore_startup_parameters", "options", "startup_parameters"],
  ])("only recommends changing %s = %s, which 0.2.0 accepted", (name, value, code) => {
    expect(checkSettings(new Map([...RECOMMENDED, [name, value]]), 60_000)).toMatchObject([{ kind: "better", code }]);
  });

  it.each(["query_timeout", "client_login_timeout"])("reports a %s that ends held clients", (code) => {
    const evaluate = (value: string) => checkSettings(new Map([...RECOMMENDED, [code, value]]), 60_000);
    expect(evaluate("2")).toMatchObject([{ kind: "better", code }]);
    expect([...evaluate("0"), ...evaluate("60")]).toEqual([]);
  });

  it.each([15_000, 60_000])("accepts the settings for a detect of %d ms, but not in a faster cluster", (detectMs) => {
    const config = new Map<string, unknown>([...RECOMMENDED, ...Object.entries(pgbouncerSettings(detectMs))]);
    expect([...checkSettings(config, 60_000, false, detectMs), ...checkSettings(config, 60_000)]).toEqual([]);
    expect(checkSettings(config, 60_000, false, 1500)).toMatchObject([{ code: "tcp_keepalive" }]);
  });

  it.each([
    ["1.18.0", ["old_version", "security_advisories"]],
    ["1.22.1", ["old_version", "security_advisories"]],
    ["1.24.0", ["security_advisories"]],
    ["1.25.9", ["security_advisories"]],
    ["1.26.0", ["security_advisories", "no_suspend", "untested_version"]],
    ["1.26.1", ["no_suspend", "untested_version"]],
    ["2.0", ["no_suspend", "untested_version"]],
  ])("reports the limitations of version %s, without failing the check", (version, codes) => {
    expect(checkVersion(version)).toMatchObject(codes.map((code) => ({ kind: "better", code })));
  });

  it("describes only the features that the version lacks", { tags: ["wording"] }, () => {
    expect(checkVersion("1.20")[0]?.what).toMatch(/prepared/);
    expect(checkVersion("1.22.1")[0]?.what).not.toMatch(/prepared/);
  });

  it("reads max_prepared_statements, which is 0 by default from 1.21 to 1.23", () => {
    const evaluate = (value: string) =>
      checkSettings(new Map([...RECOMMENDED, ["max_prepared_statements", value]]), 60_000);
    expect(evaluate("0")).toMatchObject([{ kind: "better", code: "max_prepared_statements" }]);
    expect(evaluate("200")).toEqual([]);
  });

  it("accepts session mode as the default if databases of the cluster set their own mode", () => {
    const config = new Map([...RECOMMENDED, ["pool_mode", "session"]]);
    expect(checkSettings(config, 60_000, true)).toMatchObject([{ kind: "better", code: "pool_mode" }]);
  });
});

describe("PgBouncer include file", () => {
  const leader = { host: "10.0.0.1", port: 5432 };
  const reads = [{ name: "shop_ro", database: "shop" }];

  it("routes read databases to the followers and all others to the leader", () => {
    const readers = ["10.0.0.2", "10.0.0.3"].map((host) => ({ host, port: 5432 }));
    expect(hostsText({ leader, readers }, reads).split("\n").slice(1)).toEqual([
      "shop_ro = host=10.0.0.2,10.0.0.3 port=5432 dbname='shop'",
      "* = host=10.0.0.1 port=5432",
      "",
    ]);
  });

  it("routes reads to the leader without followers, and otherwise to followers that share a port", () => {
    expect(hostsText({ leader, readers: [] }, reads)).toContain("shop_ro = host=10.0.0.1 port=5432");
    const readers = [
      { host: "10.0.0.2", port: 5433 },
      { host: "10.0.0.3", port: 5432 },
    ];
    expect(hostsText({ leader, readers }, reads)).toContain("shop_ro = host=10.0.0.2 port=5433");
  });

  it("keeps the options of user-defined entries and replaces their address", () => {
    const lines = parseLines(`[databases]
; a comment
shop = host=10.0.0.9 port = 6000 pool_size=50 connect_query='select ''host=x'''
'my shop' = dbname=shop
shop_ro = pool_size=5
* = pool_size=2
`);
    const text = hostsText({ leader, readers: [{ host: "10.0.0.2", port: 5432 }] }, reads, lines);
    expect(text.split("\n").filter((line) => !line.startsWith(";"))).toEqual([
      "shop_ro = host=10.0.0.2 port=5432 pool_size=5 dbname='shop'",
      "shop = host=10.0.0.1 port=5432 pool_size=50 connect_query='select ''host=x'''",
      "'my shop' = host=10.0.0.1 port=5432 dbname=shop",
      "* = host=10.0.0.1 port=5432 pool_size=2",
      "",
    ]);
  });

  it.each(["shop", "shop = password=secret x", "shop = password='secret", "[users]", "%include other.ini"])(
    "rejects the line %s without quoting it in the error",
    (line) => expect(() => parseLines(`a =\n${line}`)).toThrow(/^(?!.*(shop|secret|users|other\.ini)).*\b2\b/),
  );

  it("quotes database names", () => {
    expect(hostsText({ leader, readers: [] }, [{ name: "my-shop", database: "o'brien" }])).toContain(
      "my-shop = host=10.0.0.1 port=5432 dbname='o''brien'",
    );
  });
});
