import { expect, test } from "vitest";
import type { LocalPostgresOptions } from "../../../../src/postgres/local_options.js";
import { upstreamSettings } from "../../../../src/postgres/operations/following.js";

function conninfoOf(major: number, userSettings = {}): string {
  const start = { stateDir: "/state", binaries: { major }, hba: { replicationUser: "r" }, userSettings };
  const options = { self: "n2", incarnation: "0123456789abcdef", start } as unknown as LocalPostgresOptions;
  return upstreamSettings(options, 7n, { host: "h", port: 5432 }).primary_conninfo;
}

test("primary_conninfo sets timeouts unless they are configured, and dbname from PostgreSQL 17 on", () => {
  expect(conninfoOf(15)).toContain("-c wal_sender_timeout=5s");
  expect(conninfoOf(15)).toContain("-c tcp_user_timeout=10s");
  expect(conninfoOf(15, { WAL_sender_timeout: "30s" })).not.toContain("wal_sender_timeout");
  expect(conninfoOf(17)).toContain("dbname='postgres'");
  expect(conninfoOf(16)).not.toContain("dbname");
});

test("primary_conninfo requires SCRAM where libpq supports require_auth", () => {
  expect(conninfoOf(18)).toMatch(/require_auth='?scram-sha-256/);
  // An older libpq rejects the whole connection string if it contains an unknown option.
  expect(conninfoOf(15)).not.toContain("require_auth");
});
