import { describe, expect, test } from "vitest";
import { FEED_ROLE_COMMENT, feedPassword } from "../../../src/postgres/roles/feed_role.js";
import {
  repairFeedRole,
  repairReplicationRole,
  repairSidecarRole,
  rotateSuperuser,
} from "../../../src/postgres/roles/repairs.js";
import { scramVerifier } from "../../../src/postgres/session/scram_verifier.js";
import type { RoleFactsRow } from "../../../src/postgres/sql/roles.js";

const WHOLE: RoleFactsRow = {
  shared: false,
  name: "quorate_replication",
  superuser: false,
  login: true,
  replication: true,
  connection_limit: -1,
  expires: false,
  expired: false,
  has_settings: false,
  connects: true,
  comment: null,
  verifier: scramVerifier("secret", 1),
};
const SIDECAR: RoleFactsRow = { ...WHOLE, name: "quorate_sidecar", superuser: true, verifier: null };
const WANTED = { name: "quorate_replication", password: "secret", made: true, rotated: false };

describe("a role of the sidecars", () => {
  test("that is whole is left alone", () => {
    expect([repairReplicationRole(WHOLE, WANTED), repairSidecarRole(SIDECAR)]).toEqual([null, null]);
  });

  test.each<Partial<RoleFactsRow>>([
    { login: false },
    { expires: true },
    { connection_limit: 0 },
    { has_settings: true },
  ])("is restored from %j", (changed) => {
    for (const repair of [
      repairReplicationRole({ ...WHOLE, ...changed }, WANTED),
      repairSidecarRole({ ...SIDECAR, ...changed }),
    ]) {
      expect(repair?.said).toContain("quorate_");
      expect(repair?.statements[0]).toMatch(/^alter role "quorate_\w+" \w+ login connection limit -1 valid until/);
    }
  });

  test.each<[Partial<RoleFactsRow>, RegExp]>([
    [{ login: false }, /could not log in/],
    [{ expires: true }, /had an end/],
    [{ connection_limit: 0 }, /a limit of 0 connections/],
    [{ has_settings: true }, /settings of its own/],
    [{ replication: false }, /no right to replicate/],
  ])("the warning describes %j", { tags: ["wording"] }, (changed, text) => {
    expect(repairReplicationRole({ ...WHOLE, ...changed }, WANTED)?.said).toMatch(text);
  });

  test("the followers': its password set by SQL is set back, and the way to change it is told", () => {
    const repair = repairReplicationRole({ ...WHOLE, verifier: scramVerifier("by SQL", 1) }, WANTED);
    expect(repair?.statements).toEqual([expect.stringMatching(/^alter role "quorate_replication" password 'SCRAM/)]);
    expect(repair?.said).toContain("postgres.replication.password_file");
  });

  test("the followers': a rotated password is no fault", () => {
    const repair = repairReplicationRole(WHOLE, { ...WANTED, password: "new", made: false, rotated: true });
    expect(repair).toEqual({ statements: [expect.stringContaining("SCRAM-SHA-256$4096:")], said: null });
  });

  test("the followers': may connect as pg_rewind does, and replicate", () => {
    expect(repairReplicationRole({ ...WHOLE, connects: false }, WANTED)?.statements).toEqual([
      'grant connect on database postgres to "quorate_replication"',
    ]);
    expect(repairReplicationRole({ ...WHOLE, replication: false }, WANTED)?.statements[0]).toMatch(
      /^alter role "quorate_replication" replication /,
    );
  });

  test("that is gone is made again; the sidecars' own is new in clusters of an older version", () => {
    expect(repairReplicationRole({ ...WHOLE, name: null }, WANTED)).toEqual({
      statements: [
        expect.stringMatching(/^create role "quorate_replication"/),
        expect.stringMatching(/^grant connect/),
      ],
      said: expect.stringContaining("quorate_replication"),
    });
    expect(repairSidecarRole({ ...SIDECAR, name: null })).toEqual({
      statements: ['create role "quorate_sidecar" superuser login'],
      said: null,
    });
  });

  test("the sidecars' own: never has a password", () => {
    expect(repairSidecarRole({ ...SIDECAR, verifier: "md5" })?.statements.at(-1)).toContain("password null");
  });
});

describe("the role of quorate feed", () => {
  const verifier = scramVerifier(feedPassword({ replicationPassword: "secret" }), 1);
  const FEED: RoleFactsRow = { ...WHOLE, name: "quorate_feed", comment: FEED_ROLE_COMMENT, verifier };

  test("is made where it is missing, and is no superuser", () => {
    const repair = repairFeedRole({ ...FEED, name: null }, WANTED);
    expect(repair?.statements).toEqual([
      expect.stringMatching(/^create role "quorate_feed" login replication bypassrls .* in role pg_read_all_data$/),
      expect.stringMatching(/^comment on role "quorate_feed"/),
    ]);
  });

  test("has a new password when the followers' has changed, and may be locked", () => {
    expect(repairFeedRole(FEED, { ...WANTED, password: "new" })?.statements).toEqual([
      expect.stringMatching(/^alter role "quorate_feed" password 'SCRAM/),
    ]);
    expect(repairFeedRole({ ...FEED, login: false, connection_limit: 0 }, WANTED)).toBeNull();
  });

  test("is left alone if a user has made it", () => {
    const theirs = { ...FEED, comment: null, verifier: "md5" };
    expect(repairFeedRole(theirs, WANTED)).toBeNull();
    expect(repairFeedRole({ ...FEED, name: null }, { ...WANTED, name: "quorate_feed" })).toBeNull();
  });
});

test("a new password of the superuser ends an expiry that has passed, and no other", () => {
  const [password, ...others] = rotateSuperuser("postgres", "secret", true).statements;
  expect(password).toMatch(/^alter role "postgres" password 'SCRAM-SHA-256/);
  expect(others).toEqual([`alter role "postgres" valid until 'infinity'`]);
  expect(rotateSuperuser("postgres", "secret", false).statements).toHaveLength(1);
});
