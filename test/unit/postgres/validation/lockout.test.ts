import { expect, test } from "vitest";
import type { ClientRow } from "../../../../src/postgres/sql/connected_clients.js";
import { findLockedOut, type Rule, type RuleChange } from "../../../../src/postgres/validation/lockout.js";

const CLIENT: ClientRow = {
  user: "app",
  database: "shop",
  address: "10.1.2.3",
  ssl: false,
  gss: false,
  password: "scram",
  groups: ["app", "staff"],
  sessions: 2,
};

/** Parses a line as pg_hba_file_rules does. A netmask follows the address after a slash. */
function rule(text: string): Rule {
  const [type = "", databases = "", users = "", ...rest] = text.replaceAll('"', "").split(" ");
  const [address = null, netmask = null] = type === "local" ? [] : (rest.shift() ?? "").split("/");
  const [method = "", ...options] = rest;
  return { text, type, databases: databases.split(","), users: users.split(","), address, netmask, method, options };
}

function changeOf(before: string, after: string, more: Partial<RuleChange> = {}): RuleChange {
  return {
    before: before.split("; ").map(rule),
    after: after.split("; ").map(rule),
    ssl: true,
    mapsShrink: false,
    matchesPattern: (field, name) => field.startsWith("/") && new RegExp(field.slice(1)).test(name),
    interfaces: [{ address: "10.1.2.1", netmask: "255.255.255.0" }],
    ...more,
  };
}

const OPEN = "host all,replication all all scram-sha-256; local all all scram-sha-256";
const M = "scram-sha-256";

test.each<[string, Partial<ClientRow>, boolean]>([
  [`host shop app 10.0.0.0/255.0.0.0 ${M}`, {}, false],
  [`host shop app 10.1.3.0/255.255.255.0 ${M}`, {}, true],
  [`host all all 0.0.0.0/0.0.0.0 ${M}`, {}, false],
  [`host all all ::/:: ${M}`, {}, true],
  [`host all all fd00::/ffff:ff00:: ${M}`, { address: "fd00:12::1" }, false],
  [`host all all fd00::/ffff:ffff:: ${M}`, { address: "fd00:12::1" }, true],
  [`host all all samenet ${M}`, {}, false],
  [`host all all samehost ${M}`, {}, true],
  [`host all app all reject; host all all all ${M}`, {}, true],
  [`host all other all reject; host all all all ${M}`, {}, false],
  [`host all +staff all ${M}`, {}, false],
  [`host all +admins all ${M}`, {}, true],
  [`host sameuser all all ${M}`, {}, true],
  [`host samerole all all ${M}`, { database: "staff" }, false],
  [`host /^sh /^a all ${M}`, {}, false],
  [`host all /^b all ${M}`, {}, true],
  [`host all all all ${M}`, { database: null }, true],
  [`host replication all all ${M}`, { database: null }, false],
  [`host replication all all ${M}`, { database: "replication" }, true],
  [`hostssl all all all ${M}`, {}, true],
  [`hostssl all all all ${M}`, { ssl: true }, false],
  [`hostnossl all all all ${M}`, { ssl: true }, true],
  [`hostgssenc all all all ${M}`, {}, true],
  [`host all all all ${M}`, { address: null }, true],
  [`local all all ${M}`, { address: null }, false],
  ["host all all all md5", {}, false],
  ["host all all all trust", {}, false],
  // What cannot be evaluated.
  ["host all all all ldap ldapserver=a", {}, true],
  [`hostssl all all all ${M} clientcert=verify-full`, { ssl: true }, true],
  [`host all all app.example ${M}`, {}, true],
  [`host all all app.example reject; host all all all ${M}`, {}, true],
  [`host all all app.example md5; host all all all ${M}`, {}, false],
  [`host all all 10.0.0.3/255.0.0.255 ${M}`, {}, true],
  [`host "all" all all ${M}`, {}, true],
])("%s, %j: locked out is %s", (after, client, expected) => {
  expect(findLockedOut([{ ...CLIENT, ...client }], changeOf(OPEN, after)).length > 0).toBe(expected);
});

test.each<[string, string, Partial<ClientRow>, Partial<RuleChange>, boolean]>([
  ["host all all all trust", `host all all all ${M}`, {}, {}, true],
  ["host all all all md5", `host all all all ${M}`, { password: "md5" }, {}, true],
  ["host all all app.example pam", "host all bob all reject; host all all app.example pam", {}, {}, false],
  ["host all all all reject", "host all all all reject", {}, {}, false],
  [OPEN, OPEN, { ssl: true }, { ssl: false }, true],
  ["local all all peer map=m", "local all all peer map=m", { address: null }, { mapsShrink: true }, true],
])("from %s to %s, %j, %j: locked out is %s", (before, after, client, more, expected) => {
  expect(findLockedOut([{ ...CLIENT, ...client }], changeOf(before, after, more)).length > 0).toBe(expected);
});

test("sums the sessions of a user, database and address", () => {
  const clients = [CLIENT, { ...CLIENT, ssl: true }, { ...CLIENT, database: null, address: null }];
  expect(findLockedOut(clients, changeOf(`${OPEN}; local replication all trust`, "host all all all reject"))).toEqual([
    { user: "app", database: "shop", address: "10.1.2.3", sessions: 4 },
    { user: "app", database: "replication", address: "local", sessions: 2 },
  ]);
});
