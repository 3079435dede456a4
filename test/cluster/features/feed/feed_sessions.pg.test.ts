/** @module-tag gate */
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ADOPTION_FACTS, type AdoptionFactsRow } from "../../../../src/features/adoption/service/sql.js";
import { destroyClient } from "../../../../src/postgres/session/destroy_client.js";
import { LeaderSession } from "../../../../src/postgres/session/leader_session.js";
import { addressesOf, openSession } from "../../../../src/postgres/session/logical_session.js";
import { MAJOR_MIN } from "../../../../src/postgres/versions.js";
import { binaries, Instance, SUPERUSER } from "../../server_harness/instance.js";

const TIMEOUTS = ["statement_timeout", "lock_timeout", "idle_session_timeout"];
/** Disables the timeouts, and synchronous commit because there is no follower. */
const NO_TIMEOUTS = ["synchronous_commit=local", ...TIMEOUTS.map((limit) => `${limit}=0`)]
  .map((set) => `-c ${set}`)
  .join(" ");

/** Settings of a role, a database or the server must not affect Quorate's own sessions. */
describe("sessions on PostgreSQL", () => {
  let instance: Instance;
  let uri: string;

  beforeAll(async () => {
    instance = await Instance.create(binaries);
    const running = await instance.start();
    await instance.promote(await instance.session(running));
    uri = `postgresql://${SUPERUSER}@/postgres?host=${encodeURIComponent(running.socketDir)}&port=${instance.port}`;
  });
  afterAll(() => instance?.destroy());

  async function query(sql: string, more: object = {}): Promise<pg.Client> {
    const client = new pg.Client({ connectionString: uri, options: NO_TIMEOUTS, ...more });
    client.on("error", () => undefined);
    instance.clients.push(client);
    await client.connect();
    await client.query(sql);
    return client;
  }

  it("feed sessions receive warnings and have no transaction timeout, despite role settings", async () => {
    const settings = ["client_min_messages = error", "wal_sender_timeout = '10min'"];
    if (binaries.major >= 17) settings.push("transaction_timeout = '5s'");
    for (const setting of settings) await query(`alter role ${SUPERUSER} set ${setting}`);
    for (const kind of ["sql", "walsender"] as const) {
      const client = await openSession({ uri: addressesOf(uri)[0] ?? "", logins: null }, "shop", kind);
      const names = settings.map((setting) => setting.split(" ")[0]);
      const values = [];
      for (const name of names) values.push(Object.values((await client.query(`show ${name}`)).rows[0])[0]);
      expect(values, kind).toEqual(["warning", "30s", "0"].slice(0, settings.length));
      destroyClient(client);
    }
  });

  it("a follower's session on the leader ignores the timeouts set for the database", async () => {
    for (const limit of TIMEOUTS) await query(`alter database postgres set ${limit} = 1`);
    const { host, port } = await query("reset all");
    const passwords = { superuserPassword: "", replicationPassword: "" };
    const session = new LeaderSession({
      replicationUser: SUPERUSER,
      credentials: () => passwords,
      name: "n2",
      major: () => MAJOR_MIN,
    });
    for (const limit of TIMEOUTS) {
      const own = limit === "statement_timeout" ? "5s" : "0";
      expect(await session.queryRow({ host, port }, `show ${limit}`, []), limit).toEqual({ [limit]: own });
    }
    await session.close();
    for (const limit of TIMEOUTS) await query(`alter database postgres reset ${limit}`);
  });

  it("a Patroni session is detected as a previous manager, but a similar application name is not", async () => {
    const facts = async () => {
      const { rows } = await (await query("select 1")).query<AdoptionFactsRow>(ADOPTION_FACTS, ["quorate"]);
      return rows[0]?.manager;
    };
    // `pg` puts `replication` into the startup packet, although its type declarations lack it.
    await query("show wal_level", { application_name: "patroni2", replication: "database" });
    await query("select 1", { application_name: "patroni-dashboard" });
    expect(await facts()).toBeNull();
    await query("select 1", { application_name: "Patroni heartbeat" });
    expect(await facts()).toBe("Patroni heartbeat");
  });
});
