import { execFileSync, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { isFailure } from "../../../../src/core/failure.js";
import {
  type Conninfo,
  conninfo,
  conninfoUri,
  conninfoValue,
  INVALID_CONNINFO,
  joinServers,
  parseConninfo,
  type Syntax,
  splitServers,
} from "../../../../src/postgres/session/conninfo.js";
import { passwordIn } from "../../../../src/postgres/session/pgpass.js";
import { byDepth } from "../../../support/depth.js";
import { skipUnless } from "../../../support/runner/skip.js";

const LIBPQ = "libpq.so.5";
const HAS_LIBPQ = spawnSync("python3", ["-c", `import ctypes; ctypes.CDLL("${LIBPQ}")`]).status === 0;

function parseWithLibpq(texts: readonly string[]): readonly (Conninfo | null)[] {
  const script = fileURLToPath(new URL("libpq_parse.py", import.meta.url));
  const options = { input: JSON.stringify(texts), encoding: "utf8", maxBuffer: 2 ** 28 } as const;
  return JSON.parse(execFileSync("python3", [script, LIBPQ], options));
}

function parseOrNull(text: string, syntax?: Syntax): Conninfo | null {
  try {
    return parseConninfo(text, syntax);
  } catch (error) {
    if (isFailure(error, INVALID_CONNINFO)) return null;
    throw error;
  }
}

const join = (parts: readonly string[], maxLength: number) =>
  fc.array(fc.constantFrom(...parts), { maxLength, size: "max" }).map((chosen) => chosen.join(""));

describe("compared with libpq", skipUnless(HAS_LIBPQ, "python3 or libpq is not installed"), () => {
  const RUNS = byDepth(5_000, 200_000);
  const KEYWORD_PARTS = [
    ..."a1é'''\\\\=  \t\n,",
    " host=",
    " password=",
    " port = ",
    "user='",
    " requiressl=",
    " ssl=true",
  ];
  // Versions of libpq differ about unencoded spaces.
  const URI_PARTS = [
    ..."aa1é+#::@@,,//[]?&=",
    ...["[::1]", ":5432", "%2F", "%40", "%2C", "%c3%a9", "%00", "%z", "%20"],
    ...["?host=", "?port=", "?password=", "&dbname=", "&%75ser=", "&ssl=true", "&sslmode=", "&requiressl=1"],
  ];

  test.each([
    ["keyword/value strings", join(KEYWORD_PARTS, 10).map((text) => `dbname=${text}`)],
    ["other text", join(KEYWORD_PARTS, 4)],
    [
      "URIs",
      fc.tuple(fc.constantFrom("postgres://", "postgresql://"), join(URI_PARTS, 9)).map((parts) => parts.join("")),
    ],
  ])("accepts the same %s, with the same values", async (_, arbitrary) => {
    const texts = await fc.sample(arbitrary, { numRuns: RUNS });
    const expected = parseWithLibpq(texts);
    const accepted = expected.filter((each) => each !== null).length;
    expect(Math.min(accepted, RUNS - accepted)).toBeGreaterThan(RUNS / 10);
    for (const [i, text] of texts.entries()) {
      expect(parseOrNull(text), text).toEqual(expected[i]);
      if (expected[i] !== null && !/@.*@|\?.*@|ssl=/s.test(text))
        expect(parseOrNull(text, "lenient"), text).toEqual(expected[i]);
    }
  });

  test("libpq reads what is written, in both forms", async () => {
    const value = join([..."aé '\\@:/?&=%+#[]\n"], 5);
    const host = fc.constantFrom("db", "::1", "fe80::1%eth0", "/run/my dir", "");
    const port = fc.constantFrom("5433", "");
    const all = await fc.sample(
      fc.record({ host, port, user: value, password: value, dbname: value, options: value }, { requiredKeys: [] }),
      { numRuns: 1_000 },
    );
    expect(parseWithLibpq(all.map((each) => conninfo({ ...each })))).toEqual(all);
    expect(parseWithLibpq(all.map(conninfoUri))).toEqual(all);
    expect(all.map((each) => parseConninfo(conninfoUri(each), "lenient"))).toEqual(all);
  });
});

test.each([
  ["postgres://u:p@ss%@h", { user: "u", password: "p@ss%", host: "h" }],
  ["postgres://h?user=me@domain", { host: "h", user: "me@domain" }],
  ["postgres://h?&options=-c+a=b&statement_timeout=5", { host: "h", options: "-c a=b -c statement_timeout=5" }],
  ["postgres://h?sslmode=no-verify&uselibpqcompat=true", { host: "h", sslmode: "require" }],
  ["postgres://h?ssl=1", { host: "h", sslmode: "require" }],
  ["postgres://h?ssl=0", { host: "h", sslmode: "disable" }],
  ["postgres://h?sslmode=verify-full&ssl=true", { host: "h", sslmode: "verify-full" }],
])("the lenient syntax reads %s as node-postgres does", (text, expected) => {
  expect(parseConninfo(text, "lenient")).toEqual(expected);
});

test("a list of servers is split and joined again", () => {
  const parameters = parseConninfo("postgres://a,[::1]:5433/shop?hostaddr=10.0.0.1,");
  const servers = splitServers(parameters);
  expect(servers).toEqual([
    { host: "a", hostaddr: "10.0.0.1", dbname: "shop" },
    { host: "::1", port: "5433", dbname: "shop" },
  ]);
  expect(parseConninfo(conninfoUri(joinServers(servers)))).toEqual(parameters);
  expect(splitServers({ host: "a,b", port: "1" }).map(({ port }) => port)).toEqual(["1", "1"]);
  for (const text of ["host=a,b port=1,2,3", "host=a,b hostaddr=::1"])
    expect(() => splitServers(parseConninfo(text))).toThrow(expect.objectContaining({ code: INVALID_CONNINFO }));
});

test("reads the unquoted values of pg_stat_wal_receiver", () => {
  const text =
    "user=r passfile=/my data/it's.pgpass host=db port=5433 fallback_application_name=x application_name=n2@7";
  expect((["host", "application_name", "sslmode"] as const).map((key) => conninfoValue(text, key))).toEqual([
    "db",
    "n2@7",
    null,
  ]);
});

test.each([
  ["#*:*:*:*:no\ndb:5433:*:*:no\n\\*:*:*:*:no\ndb:5432:a\\:b:u:x\\:y\\\\:comment\r\n*:*:*:*:no", "db", "x:y\\"],
  ["localhost:*:*:u:x", "/var/run/postgresql", "x"],
  ["localhost:*:*:u:x\n*:*:*:u", "db", null],
])("finds the password in the file %j", (content, host, expected) => {
  expect(passwordIn(content, [{ host, port: "5432", dbname: "a:b", user: "u" }])).toBe(expected);
});
