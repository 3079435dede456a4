import { describe, expect, it } from "vitest";
import { judgeConfig, judgeInclude, judgeVersion } from "../../src/pooler/check.js";
import { hostsText } from "../../src/pooler/hosts_file.js";

/** As SHOW CONFIG of 1.18 has it for the configuration that Debian installs. */
const DEBIAN = new Map<string, unknown>([
  ["pool_mode", "session"],
  ["server_login_retry", "15"],
  ["query_wait_timeout", "120"],
  ["server_connect_timeout", "15"],
  ["server_check_delay", "30"],
  ["server_check_query", "select 1"],
]);
const SET_UP = new Map<string, unknown>([
  ["pool_mode", "transaction"],
  ["server_login_retry", "0.1"],
  ["query_wait_timeout", "60"],
  ["server_connect_timeout", "3"],
  ["server_check_delay", "0"],
  ["server_check_query", "<empty>"],
]);
const whats = (findings: ReturnType<typeof judgeConfig>) => findings.map(({ kind, next }) => `${kind}: ${next}`);

describe("quorate pooler --check", () => {
  it("names what a PgBouncer as Debian installs it lacks", () => {
    expect(whats(judgeConfig(DEBIAN, 60_000))).toEqual([
      "wrong: pool_mode = transaction",
      "wrong: server_login_retry = 0.1",
      "better: server_connect_timeout = 3",
      "better: server_check_delay = 0",
    ]);
    expect(whats(judgeConfig(new Map([...SET_UP, ["server_check_query", ""]]), 60_000))).toEqual([
      "better: server_check_query = select 1",
    ]);
    expect(whats(judgeConfig(new Map([...DEBIAN, ["query_wait_timeout", "30"]]), 60_000))).toContain(
      "wrong: query_wait_timeout = 60",
    );
    expect(judgeConfig(new Map([...SET_UP, ["query_wait_timeout", "0"]]), 60_000)).toEqual([]);
    expect(judgeConfig(SET_UP, 60_000)).toEqual([]);
  });

  it("names what a version cannot do", () => {
    expect(["1.18.0", "1.20", "1.22.1", "1.24.0", "1.25.2", "2.0"].map((one) => judgeVersion(one).length)).toEqual([
      1, 1, 1, 0, 0, 0,
    ]);
    expect(judgeVersion("1.22.1")[0]?.what).not.toMatch(/prepared/);
  });

  it("sees whether the configuration includes the agent's file, where it may read it", () => {
    const file = "/etc/pgbouncer/quorate.ini";
    expect(judgeInclude(`[databases]\n  %include ${file}\n`, file)).toEqual([]);
    expect(judgeInclude(null, file)).toEqual([]);
    expect(judgeInclude(`[databases]\n;%include ${file}\n`, file)).toMatchObject([{ kind: "wrong" }]);
  });
});

describe("the file that PgBouncer includes", () => {
  const leader = { host: "10.0.0.1", port: 5432 };
  const reads = [{ name: "shop_ro", database: "shop" }];

  it("leads all databases to the leader, and those for reads to the followers", () => {
    const readers = ["10.0.0.2", "10.0.0.3"].map((host) => ({ host, port: 5432 }));
    expect(hostsText({ leader, readers }, reads).split("\n").slice(1)).toEqual([
      "shop_ro = host=10.0.0.2,10.0.0.3 port=5432 dbname='shop'",
      "* = host=10.0.0.1 port=5432",
      "",
    ]);
  });

  it("leads reads to the leader if no follower serves, and to followers of one port otherwise", () => {
    expect(hostsText({ leader, readers: [] }, reads)).toContain("shop_ro = host=10.0.0.1 port=5432");
    const readers = [
      { host: "10.0.0.2", port: 5433 },
      { host: "10.0.0.3", port: 5432 },
    ];
    expect(hostsText({ leader, readers }, reads)).toContain("shop_ro = host=10.0.0.2 port=5433");
  });

  it("quotes what people call their databases", () => {
    expect(hostsText({ leader, readers: [] }, [{ name: "my-shop", database: "o'brien" }])).toContain(
      "\"my-shop\" = host=10.0.0.1 port=5432 dbname='o''brien'",
    );
  });
});
