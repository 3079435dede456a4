import { describe, expect, test } from "vitest";
import type { Trouble } from "../../../src/core/messages/postgres_facts.js";
import { type Passwords, RolesKeeper } from "../../../src/postgres/roles/roles_keeper.js";
import type { Instance } from "../../../src/postgres/server/instance.js";
import { scramVerifier } from "../../../src/postgres/session/scram_verifier.js";
import { ROLE_FACTS } from "../../../src/postgres/sql/roles.js";
import type { Credentials } from "../../../src/runtime/ports.js";

const IN_FORCE: Credentials = { superuserPassword: "s", replicationPassword: "in force" };
const WHOLE = { superuser: true, login: true, replication: true, connection_limit: -1, expires: false, expired: false };
const ROLE = { ...WHOLE, has_settings: false, connects: true };

/** Creates a role manager on a fake PostgreSQL that responds from `state` and records modifying statements. */
function keeper(changed: Partial<Credentials>, outdated: readonly (keyof Credentials)[] = []) {
  const seen = { statements: [] as string[], warned: [] as string[], troubles: [] as (readonly Trouble[])[] };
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
      if (/^(alter|create|grant)/.test(text)) seen.statements.push(text);
      return [{ flush_lsn: "0/1" }];
    },
  };
  let known = IN_FORCE;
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
    replicationMade: false,
    outdated: () => outdated,
  };
  const instance = {
    observer: session,
    goHome: async () => undefined,
    fresh: async (use: (with_: typeof session) => Promise<unknown>) => use(session),
  };
  const ending = new AbortController();
  const roles = new RolesKeeper({
    leading: () => (state.leads ? (instance as unknown as Instance) : null),
    established: () => state.established,
    names: { superuser: "postgres", replicationUser: "quorate_replication" },
    passwords,
    warn: (text) => seen.warned.push(text),
    said: () => undefined,
    troubles: (_source, troubles) => seen.troubles.push(troubles),
    ending: ending.signal,
  });
  // Stop the background loop, so that only the test triggers checks.
  ending.abort();
  return { roles, seen, state, passwords };
}

describe("role and password management", () => {
  test("applies a changed password once, and only on an established leader", async () => {
    const { roles, seen, state, passwords } = keeper({ replicationPassword: "new", superuserPassword: "new too" });
    await roles.look();
    expect(seen.statements).toEqual([]);
    state.established = true;
    await roles.look();
    expect(seen.statements.map((text) => text.split(" password ")[0])).toEqual([
      'alter role "quorate_replication"',
      'alter role "postgres"',
    ]);
    expect(passwords.current()).toEqual({ replicationPassword: "new", superuserPassword: "new too" });
    await roles.look();
    expect([seen.statements.length, seen.warned]).toEqual([2, []]);
  });

  test("restores the postgres database if it was dropped or disallows connections", async () => {
    const { roles, seen, state } = keeper({});
    state.home = { in_recovery: false, present: true, allows: false };
    await roles.look();
    state.home = { in_recovery: false, present: false, allows: false };
    await roles.look();
    expect(seen.statements).toEqual([
      "alter database postgres allow_connections true",
      "create database postgres template template0",
    ]);
  });

  test("changes nothing on a standby", async () => {
    const { roles, seen, state } = keeper({ replicationPassword: "new" });
    Object.assign(state, { established: true, home: { in_recovery: true, present: false, allows: false } });
    await roles.look();
    expect(seen.statements).toEqual([]);
  });

  test("reports repeated failures as a problem until a check succeeds", async () => {
    const { roles, seen, state } = keeper({});
    state.fails = true;
    await roles.look();
    expect(seen.troubles).toEqual([]);
    for (let more = 0; more < 3; more++) await roles.look();
    state.fails = false;
    await roles.look();
    expect(seen.troubles).toEqual([[expect.objectContaining({ code: "roles_damaged" })], []]);
    expect(seen.troubles[0]?.[0]?.text).toContain("locked");
  });

  test("a follower warns that only the leader applies its new password", async () => {
    const { roles, seen, state } = keeper({ replicationPassword: "new" });
    state.leads = false;
    await roles.look();
    expect([seen.statements, seen.warned]).toEqual([
      [],
      [expect.stringContaining("postgres.replication.password_file")],
    ]);
  });

  test("warns once about an outdated password in the configuration", async () => {
    const { roles, seen } = keeper({}, ["replicationPassword"]);
    await roles.look();
    await roles.look();
    expect(seen.warned).toEqual([expect.stringContaining("postgres.replication.password_file")]);
  });
});
