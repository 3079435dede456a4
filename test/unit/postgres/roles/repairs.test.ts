import { describe, expect, test } from "vitest";
import { FEED_ROLE_COMMENT, feedPassword } from "../../../../src/postgres/roles/feed_role.js";
import {
  repairFeedRole,
  repairReplicationRole,
  repairSidecarRole,
  rotateSuperuser,
} from "../../../../src/postgres/roles/repairs.js";
import { scramVerifier } from "../../../../src/postgres/session/scram_verifier.js";
import type { RoleFactsRow } from "../../../../src/postgres/sql/roles.js";

const INTACT: RoleFactsRow = {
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
const SIDECAR: RoleFactsRow = { ...INTACT, name: "quorate_sidecar", superuser: true, verifier: null };
const DESIRED = { name: "quorate_replication", password: "secret", generated: true, rotated: false };

describe("sidecar role repair", () => {
  test("leaves intact roles unchanged", () => {
    expect([repairReplicationRole(INTACT, DESIRED), repairSidecarRole(SIDECAR)]).toEqual([null, null]);
  });

  test.each<Partial<RoleFactsRow>>([
    { login: false },
    { expires: true },
    { connection_limit: 0 },
    { has_settings: true },
  ])("repairs %j", (changed) => {
    for (const repair of [
      repairReplicationRole({ ...INTACT, ...changed }, DESIRED),
      repairSidecarRole({ ...SIDECAR, ...changed }),
    ]) {
      expect(repair?.message).toContain("quorate_");
      expect(repair?.statements[0]).toMatch(/^alter role "quorate_\w+" \w+ login connection limit -1 valid until/);
    }
  });

  test.each<[Partial<RoleFactsRow>, RegExp]>([
    [{ login: false }, /LOGIN had been revoked/],
    [{ expires: true }, /VALID UNTIL had been set/],
    [{ connection_limit: 0 }, /CONNECTION LIMIT had been set to 0/],
    [{ has_settings: true }, /role-specific parameters had been set/],
    [{ replication: false }, /REPLICATION had been revoked/],
  ])("the warning describes %j", { tags: ["wording"] }, (changed, text) => {
    expect(repairReplicationRole({ ...INTACT, ...changed }, DESIRED)?.message).toMatch(text);
  });

  test("resets a replication password changed by SQL, and names the parameter to use", () => {
    const repair = repairReplicationRole({ ...INTACT, verifier: scramVerifier("by SQL", 1) }, DESIRED);
    expect(repair?.statements).toEqual([expect.stringMatching(/^alter role "quorate_replication" password 'SCRAM/)]);
    expect(repair?.message).toContain("postgres.replication.password_file");
  });

  test("does not warn about a rotated replication password", () => {
    const repair = repairReplicationRole(INTACT, { ...DESIRED, password: "new", generated: false, rotated: true });
    expect(repair).toEqual({ statements: [expect.stringContaining("SCRAM-SHA-256$4096:")], message: null });
  });

  test("restores the replication role's CONNECT privilege and REPLICATION attribute", () => {
    expect(repairReplicationRole({ ...INTACT, connects: false }, DESIRED)?.statements).toEqual([
      'grant connect on database postgres to "quorate_replication"',
    ]);
    expect(repairReplicationRole({ ...INTACT, replication: false }, DESIRED)?.statements[0]).toMatch(
      /^alter role "quorate_replication" replication /,
    );
  });

  test("recreates a missing role, without a warning for the sidecar role that older clusters lack", () => {
    expect(repairReplicationRole({ ...INTACT, name: null }, DESIRED)).toEqual({
      statements: [
        expect.stringMatching(/^create role "quorate_replication"/),
        expect.stringMatching(/^grant connect/),
      ],
      message: expect.stringContaining("quorate_replication"),
    });
    expect(repairSidecarRole({ ...SIDECAR, name: null })).toEqual({
      statements: ['create role "quorate_sidecar" superuser login'],
      message: null,
    });
  });

  test("removes a password from the sidecar role", () => {
    expect(repairSidecarRole({ ...SIDECAR, verifier: "md5" })?.statements.at(-1)).toContain("password null");
  });
});

describe("role of quorate feed", () => {
  const verifier = scramVerifier(feedPassword({ replicationPassword: "secret" }), 1);
  const FEED: RoleFactsRow = { ...INTACT, name: "quorate_feed", comment: FEED_ROLE_COMMENT, verifier };

  test("is created if missing, without superuser", () => {
    const repair = repairFeedRole({ ...FEED, name: null }, DESIRED);
    expect(repair?.statements).toEqual([
      expect.stringMatching(/^create role "quorate_feed" login replication bypassrls .* in role pg_read_all_data$/),
      expect.stringMatching(/^comment on role "quorate_feed"/),
    ]);
  });

  test("gets a new password when the replication password changes, and may be locked", () => {
    expect(repairFeedRole(FEED, { ...DESIRED, password: "new" })?.statements).toEqual([
      expect.stringMatching(/^alter role "quorate_feed" password 'SCRAM/),
    ]);
    expect(repairFeedRole({ ...FEED, login: false, connection_limit: 0 }, DESIRED)).toBeNull();
  });

  test("is left unchanged if a user created it", () => {
    const userCreated = { ...FEED, comment: null, verifier: "md5" };
    expect(repairFeedRole(userCreated, DESIRED)).toBeNull();
    expect(repairFeedRole({ ...FEED, name: null }, { ...DESIRED, name: "quorate_feed" })).toBeNull();
  });
});

test("rotating the superuser password clears VALID UNTIL only if it has expired", () => {
  const [password, ...others] = rotateSuperuser("postgres", "secret", true).statements;
  expect(password).toMatch(/^alter role "postgres" password 'SCRAM-SHA-256/);
  expect(others).toEqual([`alter role "postgres" valid until 'infinity'`]);
  expect(rotateSuperuser("postgres", "secret", false).statements).toHaveLength(1);
});
