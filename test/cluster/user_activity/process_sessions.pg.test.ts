/** @module-tag gate */
/** Tests how the sidecar's own sessions survive interference by a superuser. */
import { Client } from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createPostgresControl } from "../../../src/postgres/replication/local_control.js";
import { readRulesets } from "../../../src/postgres/rulesets/ruleset_table.js";
import { Instance as Postgres } from "../../../src/postgres/server/instance.js";
import { Session } from "../../../src/postgres/session/session.js";
import {
  OBSERVE_LEADER,
  OBSERVE_STANDBY,
  REVOCATION_STATE,
  WALSENDERS_COUNTED,
} from "../../../src/postgres/sql/replication.js";
import { until } from "../harness/waiting.js";
import { binaries, Instance, SUPERUSER } from "../server_harness/instance.js";

/** More than `max_connections`. */
const TOO_MANY_CLIENTS = 130;
/** Commit locally, because there is no follower. */
const LOCAL_COMMIT = { synchronousCommit: "local" } as const;

describe("the sidecar's sessions on PostgreSQL", () => {
  let instance: Instance;
  let postgres: Postgres;
  const exitReasons: string[] = [];
  const reachability: boolean[] = [];
  const warnings: string[] = [];

  beforeAll(async () => {
    instance = await Instance.create(binaries);
    postgres = await Postgres.start({
      start: instance.startOptions(),
      superuser: SUPERUSER,
      warn: (text) => warnings.push(text),
    });
    postgres.on("gone", (reason) => exitReasons.push(reason));
    postgres.on("reachable", (isReachable) => reachability.push(isReachable));
    await instance.promote(postgres.session);
  });
  afterAll(async () => {
    await postgres?.fence();
    await instance?.destroy();
  });

  const lockTimeout = async (session: Session) =>
    (await session.query<{ lock_timeout: string }>("show lock_timeout"))[0]?.lock_timeout;

  /** Waits until both sessions have been replaced, and checks that each has the settings for its purpose. */
  async function untilReplaced(before: readonly Session[]): Promise<void> {
    await until("both sessions to be replaced", () =>
      [postgres.session, postgres.observer].every((session) => session.alive && !before.includes(session)),
    );
    expect([await lockTimeout(postgres.session), await lockTimeout(postgres.observer)]).toEqual(["5s", "50ms"]);
    expect(exitReasons).toEqual([]);
  }

  it("are replaced with the same settings each time a superuser terminates all sessions", async () => {
    for (let round = 0; round < 3; round++) {
      const before = [postgres.session, postgres.observer];
      await postgres.withSession((session) =>
        session.query("select pg_terminate_backend(pid) from pg_stat_activity where pid <> pg_backend_pid()"),
      );
      await untilReplaced(before);
    }
  });

  it("report immediately when all are lost and when one is restored", async () => {
    reachability.length = 0;
    const before = [postgres.session, postgres.observer];
    await postgres.withSession((session) =>
      session.query("select pg_terminate_backend(pid) from pg_stat_activity where pid <> pg_backend_pid()"),
    );
    await untilReplaced(before);
    expect(reachability).toEqual([false, true, true]);
  });

  it("fail instead of returning statistics that PostgreSQL hides", async () => {
    await postgres.withSession(async (session) => {
      await session.query("create role demoted; set role demoted");
      for (const query of [OBSERVE_LEADER, OBSERVE_STANDBY, REVOCATION_STATE, WALSENDERS_COUNTED])
        await expect(session.query(query)).rejects.toMatchObject({ code: "42501" });
    }, LOCAL_COMMIT);
  });

  it("are replaced individually", async () => {
    reachability.length = 0;
    for (const purpose of ["session", "observer"] as const) {
      const ended = postgres[purpose];
      const kept = postgres[purpose === "session" ? "observer" : "session"];
      await postgres.withSession((session) => session.query("select pg_terminate_backend($1)", [ended.backendPid]));
      await untilReplaced([ended]);
      expect(kept.alive).toBe(true);
    }
    expect(reachability).toEqual([true, true]);
  });

  /** Runs statements and then terminates all sessions, so that the new sessions see the changes. */
  async function runAndReconnect(...statements: string[]): Promise<void> {
    const before = [postgres.session, postgres.observer];
    await postgres.withSession(async (session) => {
      for (const statement of statements) await session.query(statement);
      await session.query("select pg_terminate_backend(pid) from pg_stat_activity where pid <> pg_backend_pid()");
    }, LOCAL_COMMIT);
    await untilReplaced(before);
  }
  const currentUser = async () => (await postgres.session.query<{ me: string }>("select current_user as me"))[0]?.me;

  it("can log in with only the superuser or with only the sidecar role", async () => {
    expect(await currentUser()).toBe(SUPERUSER);
    await runAndReconnect("create role quorate_sidecar superuser login", "alter role postgres nologin");
    expect(await currentUser()).toBe("quorate_sidecar");
    expect((await createPostgresControl(postgres).identify()).timeline).toBe(2n);
    await runAndReconnect("alter role postgres login", "alter role quorate_sidecar nologin");
    expect(await currentUser()).toBe(SUPERUSER);
    await runAndReconnect("alter role quorate_sidecar login nosuperuser");
    expect(await currentUser()).toBe(SUPERUSER);
    await runAndReconnect("drop role quorate_sidecar");
    expect(await currentUser()).toBe(SUPERUSER);
  });

  it("ignore the settings of roles and databases", async () => {
    await runAndReconnect(
      "create role weak",
      ...HARMFUL_SETTINGS.flatMap((setting) => [
        `alter role postgres set ${setting}`,
        `alter database postgres set ${setting}`,
      ]),
    );
    expect(await currentUser()).toBe(SUPERUSER);
    await expect(postgres.session.query("select 1/0")).rejects.toThrow("division");
    expect(await postgres.session.query("select '\\_' as text, null::int is null as empty")).toEqual([
      { text: "\\_", empty: true },
    ]);
    await runAndReconnect("alter role postgres reset all", "alter database postgres reset all");
  });

  it("use another database while theirs accepts no connections", async () => {
    const before = [postgres.session, postgres.observer];
    const elsewhere = await Session.open({
      socketDir: postgres.running.socketDir,
      port: instance.port,
      major: binaries.major,
      superuser: SUPERUSER,
      database: "template1",
      synchronousCommit: "local",
    });
    await elsewhere.query("alter database postgres allow_connections false");
    await elsewhere.query("select pg_terminate_backend(pid) from pg_stat_activity where pid <> pg_backend_pid()");
    await elsewhere.close();
    await untilReplaced(before);
    expect([postgres.session.database, postgres.observer.database]).toEqual(["template1", "template1"]);
    await expect(readRulesets(postgres.session)).rejects.toThrow();
    await postgres.withSession(
      (session) => session.query("alter database postgres allow_connections true"),
      LOCAL_COMMIT,
    );
    await postgres.returnToMainDatabase();
    expect([postgres.session.database, postgres.observer.database]).toEqual(["postgres", "postgres"]);
    expect(await readRulesets(postgres.session)).toEqual({ kind: "none" });
  });

  it.each(["on", "off"])(
    "free a connection slot when superuser clients have taken all, with track_activities = %s",
    async (tracked) => {
      const clients: Client[] = [];
      const options = `-c track_activities=${tracked}`;
      const socket = {
        host: postgres.running.socketDir,
        port: instance.port,
        user: SUPERUSER,
        database: "postgres",
        options,
      };
      for (let taken = 0; taken < TOO_MANY_CLIENTS; taken++) {
        const client = new Client({ ...socket, application_name: `greedy ${taken}` });
        client.on("error", () => undefined);
        clients.push(client);
        if (
          await client.connect().then(
            () => false,
            () => true,
          )
        )
          break;
      }
      expect(clients.length).toBeLessThan(TOO_MANY_CLIENTS);
      const warningsBefore = warnings.length;
      await postgres.withSession((session) => session.query("select 1"));
      expect(warnings.slice(warningsBefore)).toEqual([expect.stringContaining("greedy 0")]);
      await Promise.allSettled(clients.map((client) => client.end()));
    },
  );
});

/** Each setting would lock the sidecar out, terminate its session, or change the meaning of its statements. */
const HARMFUL_SETTINGS = [
  "session_preload_libraries = 'missing'",
  "local_preload_libraries = 'missing'",
  "role = 'weak'",
  "exit_on_error = on",
  ...(binaries.major < 19 ? ["standard_conforming_strings = off"] : []),
  "statement_timeout = 1",
  "default_transaction_read_only = on",
  "search_path = 'nowhere'",
  "default_tablespace = 'missing'",
  "session_authorization = 'weak'",
];
