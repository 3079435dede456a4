import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { Problem } from "../../../../src/core/messages/postgres_facts.js";
import type { Credentials } from "../../../../src/core/ports.js";
import { Duties } from "../../../../src/platform/duties.js";
import { type Passwords, RoleManager } from "../../../../src/postgres/roles/role_manager.js";
import type { Instance } from "../../../../src/postgres/server/instance.js";
import { scramVerifier } from "../../../../src/postgres/session/scram_verifier.js";
import { ROLE_FACTS } from "../../../../src/postgres/sql/roles.js";

const CURRENT: Credentials = { superuserPassword: "s", replicationPassword: "current" };
const INTACT = {
  superuser: true,
  login: true,
  replication: true,
  connection_limit: -1,
  expires: false,
  expired: false,
};
const ROLE = { ...INTACT, has_settings: false, connects: true, unreadable_rulesets: [], tracked_by: [] };

/** Creates a role manager on a fake PostgreSQL that responds from `state` and records modifying statements. */
function createManager(changed: Partial<Credentials>, outdated: readonly (keyof Credentials)[] = []) {
  const recorded = { statements: [] as string[], warned: [] as string[], problems: [] as (readonly Problem[])[] };
  const state = {
    leads: true,
    established: false,
    fails: false,
    home: { in_recovery: false, present: true, allows: true },
  };
  const session = {
    query: async (text: string) => {
      if (state.fails) throw new Error("locked");
      if (text === ROLE_FACTS)
        return [
          { ...ROLE, ...state.home, name: "quorate_sidecar", verifier: null },
          {
            ...ROLE,
            ...state.home,
            name: "quorate_replication",
            verifier: scramVerifier(passwords.current()?.replicationPassword ?? "", 1),
          },
        ];
      if (/^(alter|create|grant)/.test(text)) recorded.statements.push(text);
      return [{ flush_lsn: "0/1" }];
    },
  };
  let known = CURRENT;
  const passwords: Passwords = {
    current: () => known,
    learn: async (credentials) => {
      known = credentials;
    },
    get changed() {
      return Object.fromEntries(
        Object.entries(changed).filter(([role, value]) => known[role as keyof Credentials] !== value),
      );
    },
    replicationGenerated: false,
    requested: {},
    padded: () => [],
    outdated: () => outdated,
  };
  const instance = {
    background: { ...session, exclusively: (use: (with_: typeof session) => Promise<unknown>) => use(session) },
    returnToMainDatabase: async () => undefined,
    withSession: async (use: (with_: typeof session) => Promise<unknown>) => use(session),
  };
  const shutdown = new AbortController();
  // Only the test triggers checks.
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const roles = new RoleManager({
    self: "n1",
    leading: () => (state.leads ? (instance as unknown as Instance) : null),
    lockout: () => null,
    established: () => state.established,
    names: { superuser: "postgres", replicationUser: "quorate_replication" },
    passwords,
    warn: (text) => recorded.warned.push(text),
    logLine: () => undefined,
    duties: new Duties(() => undefined),
    reportProblems: (_source, problems) => recorded.problems.push(problems),
    shutdownSignal: shutdown.signal,
  });
  onTestFinished(() => {
    shutdown.abort();
    vi.useRealTimers();
  });
  return { roles, recorded, state, passwords };
}

describe("role and password management", () => {
  test("applies a changed password once, and only on an established leader", async () => {
    const { roles, recorded, state, passwords } = createManager({
      replicationPassword: "new",
      superuserPassword: "new too",
    });
    await roles.check();
    expect(recorded.statements).toEqual([]);
    state.established = true;
    await roles.check();
    expect(recorded.statements.map((text) => text.split(" password ")[0])).toEqual([
      'alter role "quorate_replication"',
      'alter role "postgres"',
    ]);
    expect(passwords.current()).toEqual({ replicationPassword: "new", superuserPassword: "new too" });
    await roles.check();
    expect([recorded.statements.length, recorded.warned]).toEqual([2, []]);
  });

  test("restores the postgres database if it was dropped or disallows connections", async () => {
    const { roles, recorded, state } = createManager({});
    state.home = { in_recovery: false, present: true, allows: false };
    await roles.check();
    state.home = { in_recovery: false, present: false, allows: false };
    await roles.check();
    expect(recorded.statements).toEqual([
      "alter database postgres allow_connections true",
      "create database postgres template template0",
    ]);
  });

  test("changes nothing on a standby", async () => {
    const { roles, recorded, state } = createManager({ replicationPassword: "new" });
    Object.assign(state, { established: true, home: { in_recovery: true, present: false, allows: false } });
    await roles.check();
    expect(recorded.statements).toEqual([]);
  });

  test("reports repeated failures as a problem until a check succeeds", async () => {
    const { roles, recorded, state } = createManager({});
    state.fails = true;
    await roles.check();
    expect(recorded.problems).toEqual([]);
    for (let more = 0; more < 3; more++) await roles.check();
    state.fails = false;
    await roles.check();
    expect(recorded.problems).toEqual([[expect.objectContaining({ code: "roles_damaged" })], []]);
    expect(recorded.problems[0]?.[0]?.text).toContain("locked");
  });

  test("a follower warns that only the leader applies its new password", async () => {
    const { roles, recorded, state } = createManager({ replicationPassword: "new" });
    state.leads = false;
    await roles.check();
    expect([recorded.statements, recorded.warned]).toEqual([
      [],
      [expect.stringContaining("postgres.replication.password_file")],
    ]);
  });

  test("warns once about an outdated password in the configuration", async () => {
    const { roles, recorded } = createManager({}, ["replicationPassword"]);
    await roles.check();
    await roles.check();
    expect(recorded.warned).toEqual([expect.stringContaining("postgres.replication.password_file")]);
    expect(recorded.problems.flat()).toMatchObject([{ code: "password_not_applied" }]);
  });
});
