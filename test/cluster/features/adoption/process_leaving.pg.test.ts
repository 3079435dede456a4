/** @module-tag gate */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { cleanDatabase } from "../../../../src/features/adoption/command/leave/clean_database.js";
import { Instance as Postgres } from "../../../../src/postgres/server/instance.js";
import { binaries, Instance, REPLICATION_USER, SUPERUSER } from "../../server_harness/instance.js";

const QUORATE_OBJECTS = `
  create schema quorate;
  create table quorate.ruleset_history (seq bigint);
  create role quorate_sidecar superuser login;
  create role ${REPLICATION_USER} login replication`;

/** Up to PostgreSQL 16, this trigger also fires in the sidecar's sessions. */
const BLOCKING_EVENT_TRIGGER = `
  create function public.no_ddl() returns event_trigger language plpgsql as $$begin raise 'ddl_forbidden'; end$$;
  create event trigger no_ddl on ddl_command_start when tag in ('DROP SCHEMA') execute function public.no_ddl();
  alter event trigger no_ddl enable always`;

describe("removing Quorate's objects from PostgreSQL", () => {
  let instance: Instance;
  let postgres: Postgres;

  beforeEach(async () => {
    instance = await Instance.create(binaries);
    postgres = await Postgres.start({ start: instance.startOptions(), superuser: SUPERUSER, warn: () => undefined });
    await instance.promote(postgres.session);
    await write(QUORATE_OBJECTS);
  });
  afterEach(async () => {
    await postgres?.fence();
    await instance?.destroy();
  });

  // Commit locally, because there is no follower.
  const write = (sql: string, database = "postgres") =>
    postgres.withSession((session) => session.query(sql), { synchronousCommit: "local", database });

  it("drops the schema and all roles", async () => {
    expect(await cleanDatabase(postgres)).toEqual({ roles: [], refused: [] });
    expect(await write("select from pg_namespace where nspname = 'quorate'")).toEqual([]);
    expect(await write("select from pg_roles where rolname like 'quorate%'")).toEqual([]);
  });

  it("reports the statements blocked by an event trigger or a database that allows no connections", async () => {
    await write("create database closed");
    await write(`create table public.mine (n int); alter table public.mine owner to ${REPLICATION_USER}`, "closed");
    await write("alter database closed allow_connections false");
    await write(BLOCKING_EVENT_TRIGGER);
    const { roles, refused } = await cleanDatabase(postgres);
    expect(roles).toEqual([REPLICATION_USER]);
    const drop = { database: "postgres", statement: "drop schema if exists quorate cascade", reason: "ddl_forbidden" };
    expect(refused).toEqual([
      ...(binaries.major < 17 ? [drop] : []),
      {
        database: "postgres",
        statement: `drop role "${REPLICATION_USER}", "quorate_sidecar"`,
        reason: expect.stringContaining("cannot be dropped because some objects depend on it"),
      },
    ]);
    await write("alter database closed allow_connections true");
    expect(await write("select from public.mine", "closed")).toEqual([]);
  });
});
