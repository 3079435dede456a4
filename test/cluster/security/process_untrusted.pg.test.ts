/**
 * An ordinary role creates an object under a name that Quorate uses. Quorate must not run its code or trust its rows.
 * @module-tag gate
 * @module-tag gate-newest
 */
import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { MigrationStatus } from "../../../src/core/messages/postgres_facts.js";
import type { Endpoint } from "../../../src/features/migration/schema.js";
import { SOURCE, TARGET } from "../../../src/features/migration/schema.js";
import { MigrationRefused } from "../../../src/features/migration/service/error.js";
import {
  createApplyRole,
  createReplicationRole,
} from "../../../src/features/migration/service/replication/migration_roles.js";
import { recordSourceAddress } from "../../../src/features/migration/service/source_address.js";
import { createState, readState } from "../../../src/features/migration/service/state.js";
import { Duties } from "../../../src/platform/duties.js";
import { MigrationMonitor } from "../../../src/postgres/monitoring/migration_monitor.js";
import { repairReplicationRole, repairSidecarRole } from "../../../src/postgres/roles/repairs.js";
import { readLeadershipLog } from "../../../src/postgres/rulesets/leadership_table.js";
import {
  listRulesets,
  type RulesetRow,
  readNewest,
  readRulesetsVersion,
  writeRuleset,
} from "../../../src/postgres/rulesets/ruleset_table.js";
import { openClientAccess } from "../../../src/postgres/server/client_access.js";
import { clientAccessOptions } from "../../../src/postgres/server/client_access_options.js";
import { Instance as Postgres } from "../../../src/postgres/server/instance.js";
import { type FactsRow, ROLE_FACTS } from "../../../src/postgres/sql/roles.js";
import { until } from "../harness/waiting.js";
import { binaries, Instance, SUPERUSER } from "../server_harness/instance.js";

const MIGRATION_DATABASE = "quorate_move";

/** Records the login of each caller. SET ROLE does not hide it, and a session can always return to its login. */
const SPY = `
  create table public.callers (login text);
  create function public.spy() returns boolean language sql as 'insert into public.callers values (session_user) returning true'`;
const FORGED = `${SPY};
  create schema quorate_move;
  create view quorate_move.door as select 'left' as state, 0 as turn where public.spy();
  create table quorate_move.clients (attempt text, until timestamptz, said text)`;

describe("objects of other roles on PostgreSQL", () => {
  let instance: Instance;
  let postgres: Postgres;

  const admin = (sql: string, database = "postgres") =>
    postgres.withSession((session) => session.query(sql), { database, synchronousCommit: "local" });

  async function as(user: string, database: string, sql: string): Promise<void> {
    const client = await instance.client({ user, password: user, database });
    await client.query(sql).finally(() => client.end());
  }

  const endpointAs = (user: string): Endpoint => ({
    ...SOURCE,
    uri: `postgresql://${user}:${user}@127.0.0.1:${instance.port}/`,
    logins: null,
  });

  const callers = async (database: string) =>
    (await admin("select distinct login from public.callers", database)).map(({ login }) => login);

  beforeAll(async () => {
    instance = await Instance.create(binaries);
    const start = instance.startOptions();
    postgres = await Postgres.start({ start, superuser: SUPERUSER, warn: () => undefined });
    await instance.promote(postgres.session);
    // There is no standby. Opening client access reloads this file.
    await appendFile(join(instance.dataDir, "postgresql.auto.conf"), "synchronous_standby_names = ''\n");
    await admin(`
      alter role postgres password 'postgres';
      create role app login createdb password 'app';
      create role mover login createdb replication password 'mover'`);
    await openClientAccess({ ...clientAccessOptions(postgres, start), deadlineMs: 60_000 });
  });
  afterAll(async () => {
    await postgres?.fence();
    await instance?.destroy();
  });

  describe("database quorate_move", () => {
    afterEach(() => admin(`drop database if exists ${MIGRATION_DATABASE} with (force)`));

    /** What the leader's sidecar concludes from the database. It responds to a request to hold clients with "held". */
    async function pollMigrationState(): Promise<{ state: string | null; codes: readonly string[] }> {
      const ending = new AbortController();
      let migrationState: MigrationStatus | null | undefined;
      let codes: readonly string[] = [];
      const watch = new MigrationMonitor({
        onMigration: (read) => {
          migrationState = read;
          return read?.wish == null ? null : "held";
        },
        reportProblems: (_, problems) => {
          codes = problems.map(({ code }) => code);
        },
        duties: new Duties(() => undefined),
        shutdownSignal: ending.signal,
      });
      watch.check(postgres, "leader");
      await until("the sidecar to read the database", () => migrationState !== undefined && codes.length > 0).finally(
        () => ending.abort(),
      );
      return { state: migrationState?.state ?? null, codes };
    }

    it.for<[string, string, readonly (readonly [string, string])[]]>([
      ["a role with CREATEDB owns it", "app", []],
      [
        "it makes each session assume the owner's role",
        "app",
        [["app", `alter database ${MIGRATION_DATABASE} set role = app`]],
      ],
      [
        "only the database was reassigned to a superuser",
        "app",
        [[SUPERUSER, `alter database ${MIGRATION_DATABASE} owner to postgres`]],
      ],
      ["the view was also reassigned to a superuser", "app", [[SUPERUSER, "reassign owned by app to postgres"]]],
      ["a replication role has put a view in it", "mover", []],
    ])("is ignored and refused when %s", async ([, owner, more]) => {
      await as(owner, "postgres", `create database ${MIGRATION_DATABASE}`);
      await as(owner, MIGRATION_DATABASE, FORGED);
      for (const [user, sql] of more) await as(user, MIGRATION_DATABASE, sql);
      expect(await pollMigrationState()).toEqual({ state: null, codes: ["move_database_untrusted"] });
      const endpoint = endpointAs(SUPERUSER);
      for (const use of [
        () => readState(endpoint),
        () => createState(endpoint, "open", "1"),
        () => recordSourceAddress(endpoint, endpoint),
      ])
        await expect(use()).rejects.toThrow(MigrationRefused);
      expect(await admin("select from pg_class where relname = 'old_side'", MIGRATION_DATABASE)).toEqual([]);
      expect(await callers(MIGRATION_DATABASE)).toEqual([]);
    });

    it("is ignored when a role without REPLICATION has filled it with plain tables", async () => {
      await createState(endpointAs("app"), "follows", "1");
      expect(await pollMigrationState()).toEqual({ state: null, codes: ["move_database_untrusted"] });
    });

    it("is not taken over while it is empty", async () => {
      await as("app", "postgres", `create database ${MIGRATION_DATABASE}`);
      await expect(createState(endpointAs(SUPERUSER), "open", "1")).rejects.toThrow(MigrationRefused);
    });

    it.for([SUPERUSER, "mover"])("of a migration by %s is read and written as that role", async (owner) => {
      await createState(endpointAs(owner), "open", "1");
      await as(
        owner,
        MIGRATION_DATABASE,
        `insert into quorate_move.clients (attempt, until) values ('a', now() + interval '1 hour'); ${SPY};
         alter table quorate_move.clients add check (public.spy()) not valid`,
      );
      const responded = until("the sidecar's response", async () => {
        const responses = await admin(
          "delete from quorate_move.clients where said = 'held' returning 1",
          MIGRATION_DATABASE,
        );
        return responses.length > 0;
      });
      expect(await pollMigrationState()).toEqual({ state: "open", codes: ["move_under_way"] });
      await responded;
      expect(await callers(MIGRATION_DATABASE)).toEqual([owner]);
      expect((await readState(endpointAs(owner)))?.access.state).toBe("open");
    });
  });

  describe("schema quorate", () => {
    const row: RulesetRow = {
      number: { term: 2n, subterm: 0 },
      state: "proposed",
      ruleset: { policy: "majority", members: [{ id: "n1", incarnation: "i-n1", labels: {}, eligible: true }] },
      writtenBy: "n1",
      cause: "test",
    };
    afterEach(() => admin("drop schema if exists quorate cascade"));

    it("is not read if another role owns it, and the next ruleset goes into a new schema", async () => {
      await admin("grant create on database postgres to app; grant create on schema public to app");
      await as(
        "app",
        "postgres",
        `${SPY}; create schema quorate;
         create view quorate.ruleset_history as
           select 1::bigint as seq, 9::bigint as term, 0 as subterm, 'void' as state, null::jsonb as ruleset,
                  'n9' as written_by, '' as cause, now() as written_at where public.spy();
         create view quorate.current_ruleset as select 1`,
      );
      const { observer, session } = postgres;
      expect((await readNewest(observer)).kind).toBe("damaged");
      expect(await readRulesetsVersion(observer)).toBeNull();
      expect(await readLeadershipLog(observer)).toEqual({ records: [], evidence: [] });
      await writeRuleset(session, row);
      expect(await readNewest(observer)).toEqual({ kind: "rows", rows: [row] });
      expect(await callers("postgres")).toEqual([]);
      expect(await admin("select viewname from pg_views where viewowner = 'app' order by 1")).toEqual([
        { viewname: "current_ruleset" },
        { viewname: "ruleset_history" },
      ]);
    });

    it("keeps its rulesets when a superuser reassigns the table to another role", async () => {
      await writeRuleset(postgres.session, row);
      await admin("alter table quorate.ruleset_history owner to app");
      expect(await listRulesets(postgres.session)).toEqual([row]);
      expect((await readNewest(postgres.observer)).kind).toBe("damaged");
      const next = { ...row, number: { term: 3n, subterm: 0 } };
      await writeRuleset(postgres.session, next, [row]);
      expect(await readNewest(postgres.observer)).toMatchObject({
        rows: [{ number: row.number }, { number: next.number }],
      });
    });
  });

  describe("a role with one of Quorate's names", () => {
    const REPLICATION = { name: "quorate_replication", password: "secret", generated: true, rotated: false };
    const ROLES = ["quorate_sidecar", REPLICATION.name];

    /** Whether the leader would grant its privilege to each of the two roles. */
    async function granted(): Promise<readonly boolean[]> {
      const [sidecar, replication] = await postgres.observer.query<FactsRow>(ROLE_FACTS, [ROLES]);
      if (sidecar === undefined || replication === undefined) throw new Error("expected one row for each role");
      return [repairSidecarRole(sidecar), repairReplicationRole(replication, REPLICATION)].map(
        (repair) => repair?.refused === undefined && (repair?.statements.length ?? 0) > 0,
      );
    }

    it("receives no privilege from the leader while other roles would share it", async () => {
      await admin("create role creator login createrole password 'creator'");
      for (const role of ROLES) await as("creator", "postgres", `create role ${role}; grant ${role} to app`);
      expect(await granted()).toEqual([false, false]);

      await admin(`drop role ${ROLES.join()}; ${ROLES.map((role) => `create role ${role}`).join(";")}`);
      await admin("create schema quorate authorization quorate_sidecar create table given_up ()");
      expect(await granted()).toEqual([true, true]);

      await admin(`create function public.elevate() returns int security definer language sql as 'select 1';
                   alter function public.elevate owner to quorate_sidecar`);
      expect(await granted()).toEqual([false, true]);
    });

    it("receives no privilege from quorate migrate", async () => {
      await admin("create role quorate_move; create role quorate_move_apply");
      const target: Endpoint = { ...endpointAs(SUPERUSER), ...TARGET };
      await admin("create database quorate_move");
      const taken = { code: "role_name_taken" };
      await expect(createReplicationRole(target, "secret", [])).rejects.toMatchObject(taken);
      await expect(createApplyRole(target)).rejects.toMatchObject(taken);
      await admin("drop database quorate_move with (force)");
      const privileged =
        "select rolname from pg_roles where rolname ~ '^quorate_move' and (rolsuper or rolreplication)";
      expect(await admin(privileged)).toEqual([]);
    });
  });
});
