import { writeFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { PASSWORD_FILE } from "../../../src/local_cluster/plan.js";
import type { Act, Scene } from "../act.js";

/** Terminates all walsenders, as a network interruption would, so that the followers authenticate again. */
const STREAMS_END = "select count(pg_terminate_backend(pid)) from pg_stat_replication";

/** The leader checks its configuration for a new password every second. */
const IN_FORCE_WITHIN_MS = 5_000;

async function expectSuperuser({ cluster }: Scene, password: string): Promise<void> {
  const endMs = performance.now() + IN_FORCE_WITHIN_MS;
  for (;;) {
    const leader = await cluster.settled("a leader to log in to");
    const login = cluster.sql(leader, { user: "postgres", password }, (client) => client.query("select 1"));
    const refused = await login.then(
      () => null,
      (error: Error) => error,
    );
    if (refused === null) return;
    if (performance.now() > endMs)
      throw new Error(`could not log in as postgres with the new password: ${refused.message}`, { cause: refused });
    await delay(200);
  }
}

/** Roles and their passwords. */
export const ROLES: readonly Act[] = [
  {
    name: "new-developer",
    kind: 2,
    does: "creates a role and a schema for a new developer",
    async play({ cluster, rng }) {
      const user = `developer_${rng.below(1_000_000)}`;
      const login = { user, password: `of ${user}`, database: "shop" };
      await cluster.administer(
        `create role ${user} login password '${login.password}' in role pg_read_all_data`,
        `create schema ${user} authorization ${user}`,
      );
      return {
        async holds() {
          for (const id of cluster.tested.ids)
            await cluster.sql(id, login, (client) => client.query("select count(*) from public.orders where id < 100"));
        },
      };
    },
  },
  {
    name: "application-password",
    kind: 2,
    does: "changes the application's password, and terminates its sessions",
    async play({ cluster, rng }) {
      const { application } = cluster;
      const password = `of the shop, ${rng.below(1_000_000)}`;
      await cluster.administer(`alter role ${application.user} password '${password}'`);
      application.password = password;
      await cluster.administer(
        `select count(pg_terminate_backend(pid)) from pg_stat_activity where usename = '${application.user}'`,
      );
      return {};
    },
  },
  {
    name: "superuser-password",
    kind: 2,
    does: "changes the password of postgres, with SQL and in its file",
    async play(scene) {
      const { cluster, rng } = scene;
      const password = `of the quarter ${rng.below(1_000_000)}`;
      const steps = [
        () => cluster.administer(`alter role postgres password '${password}'`),
        async () => {
          await writeFile(cluster.place(PASSWORD_FILE), `${password}\n`, { mode: 0o600 });
          await cluster.restartSidecars();
        },
      ];
      if (rng.chance(500_000)) steps.reverse();
      for (const step of steps) await step();
      return { holds: () => expectSuperuser(scene, password) };
    },
  },
  {
    name: "password-files",
    kind: 2,
    does: "changes the superuser and replication passwords in their files, and restarts the sidecars",
    async play(scene) {
      const { cluster, rng } = scene;
      const password = `of the file ${rng.below(1_000_000)}`;
      await writeFile(cluster.place(PASSWORD_FILE), `${password}\n`, { mode: 0o600 });
      await writeFile(cluster.place("replication.password"), `${password}, for replication\n`, { mode: 0o600 });
      await cluster.edit(({ postgres }) => {
        postgres.replication = { password_file: "replication.password" };
      });
      await cluster.restartSidecars();
      await cluster.administer(STREAMS_END);
      return { holds: () => expectSuperuser(scene, password) };
    },
  },
  {
    name: "replication-password",
    kind: 2,
    does: "changes the replication role's password with SQL, and replication reconnects",
    async play({ cluster, rng }) {
      await cluster.administer(
        `alter role quorate_replication password 'changed ${rng.below(1_000_000)}'`,
        STREAMS_END,
      );
      return { named: /expire|valid until|password/i, orGreen: true };
    },
  },
  {
    name: "passwords-expire",
    kind: 2,
    does: "expires the passwords of all roles except the application's and the administrator's",
    async play({ cluster }) {
      await cluster.administer(
        `do $$ declare r text; begin for r in select rolname from pg_roles
          where rolcanlogin and rolname not in ('dba', 'shop') loop
          execute format('alter role %I valid until %L', r, now() - interval '1 day'); end loop; end $$`,
        STREAMS_END,
      );
      return { named: /expire|valid until|password/i, orGreen: true };
    },
  },
];
