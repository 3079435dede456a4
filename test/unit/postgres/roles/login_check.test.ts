import { expect, test } from "vitest";
import { loginPaths } from "../../../../src/postgres/roles/login_check.js";
import type { HbaRule, PasswordKind } from "../../../../src/postgres/sql/authentication.js";

/** Rules as `TYPE ADDRESS METHOD`, separated by commas. */
function rules(text: string): readonly HbaRule[] {
  return text.split(", ").map((line) => {
    const [type = "", address = "", method = ""] = line.split(" ");
    return { type, databases: ["all"], users: ["all"], address: type === "local" ? null : address, method };
  });
}

const SCRAM = "host all scram-sha-256";

test.for<[PasswordKind, string, string, readonly string[]]>([
  ["scram", "host all md5", SCRAM, ["accepted"]],
  ["md5", "host all md5", SCRAM, ["rejected"]],
  ["md5", SCRAM, SCRAM, []],
  ["none", "host all md5", SCRAM, []],
  ["scram", "host all reject, host all md5", SCRAM, []],
  ["none", "host all trust", SCRAM, ["rejected"]],
  ["scram", "host all trust", SCRAM, ["needs_password"]],
  ["scram", "host all ldap", SCRAM, ["rejected"]],
  ["none", "local - peer", SCRAM, ["rejected"]],
  ["none", "hostssl all cert", `hostssl all cert, ${SCRAM}`, ["accepted"]],
  ["none", "hostssl all cert", `${SCRAM}, hostssl all cert`, ["rejected"]],
  ["scram", "hostssl all md5", "hostnossl all md5", ["rejected"]],
  ["md5", "host 10.0.0.0/8 md5", `host 127.0.0.1/32 trust, ${SCRAM}`, ["rejected"]],
  ["md5", "host 10.0.0.0/8 md5", `host 192.168.0.0/16 md5, ${SCRAM}`, ["rejected"]],
  ["md5", "host 10.0.0.0/8 md5", `host 10.1.0.0/16 md5, ${SCRAM}`, ["accepted"]],
  ["md5", "host 10.1.0.0/16 md5", "host 10.0.0.0/8 scram-sha-256, host all md5", ["rejected"]],
  ["md5", "host fd00::/64 md5", "host 0.0.0.0/0 scram-sha-256, host fd00::/8 md5", ["accepted"]],
])("password %s, from '%s' to '%s': %j", ([password, before, after, outcomes]) => {
  const login = { role: "app", database: "shop", password, before: rules(before), after: rules(after) };
  expect(loginPaths(login, password).map(({ outcome }) => outcome)).toEqual(outcomes);
});
