import { writeFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { PASSWORD_FILE } from "../../../../src/local_cluster/plan.js";
import type { Scenario, ScenarioContext } from "../scenario.js";

/** Terminates all walsenders, as a network interruption would, so that the followers authenticate again. */
const TERMINATE_WALSENDERS = "select count(pg_terminate_backend(pid)) from pg_stat_replication";

/** The leader checks its configuration for a new password every second. */
const APPLY_TIMEOUT_MS = 5_000;

async function expectSuperuser({ cluster }: ScenarioContext, password: string): Promise<void> {
  const endMs = performance.now() + APPLY_TIMEOUT_MS;
  for (;;) {
    const leader = await cluster.waitUntilSettled("a leader to log in to");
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
export const ROLES: readonly Scenario[] = [
  {
    name: "new-developer",
    kind: 2,
    description: "creates a role and a schema for a new developer",
    async run({ cluster, rng }) {
      const user = `developer_${rng.below(1_000_000)}`;
      const login = { user, password: `of ${user}`, database: "shop" };
      await cluster.queryLeader(
        `create role ${user} login password '${login.password}' in role pg_read_all_data`,
        `create schema ${user} authorization ${user}`,
      );
      return {
        async verify() {
          for (const id of cluster.tested.ids)
            await cluster.sql(id, login, (client) => client.query("select count(*) from public.orders where id < 100"));
        },
      };
    },
  },
  {
    name: "application-password",
    kind: 2,
    description: "changes the application's password, and terminates its sessions",
    async run({ cluster, rng }) {
      const { application } = cluster;
      const password = `of the shop, ${rng.below(1_000_000)}`;
      await cluster.queryLeader(`alter role ${application.user} password '${password}'`);
      application.password = password;
      await cluster.queryLeader(
        `select count(pg_terminate_backend(pid)) from pg_stat_activity where usename = '${application.user}'`,
      );
      return {};
    },
  },
  {
    name: "superuser-password",
    kind: 2,
    description: "changes the password of postgres, with SQL and in its file",
    async run(context) {
      const { cluster, rng } = context;
      const password = `of the quarter ${rng.below(1_000_000)}`;
      const steps = [
        () => cluster.queryLeader(`alter role postgres password '${password}'`),
        async () => {
          await writeFile(cluster.pathOf(PASSWORD_FILE), `${password}\n`, { mode: 0o600 });
          await cluster.restartSidecars();
        },
      ];
      if (rng.chance(500_000)) steps.reverse();
      for (const step of steps) await step();
      return { verify: () => expectSuperuser(context, password) };
    },
  },
  {
    name: "password-files",
    kind: 2,
    description: "changes the superuser and replication passwords in their files, and restarts the sidecars",
    async run(context) {
      const { cluster, rng } = context;
      const password = `of the file ${rng.below(1_000_000)}`;
      await writeFile(cluster.pathOf(PASSWORD_FILE), `${password}\n`, { mode: 0o600 });
      await writeFile(cluster.pathOf("replication.password"), `${password}, for replication\n`, { mode: 0o600 });
      await cluster.edit(({ postgres }) => {
        postgres.replication = { password_file: "replication.password" };
      });
      await cluster.restartSidecars();
      await cluster.queryLeader(TERMINATE_WALSENDERS);
      return { verify: () => expectSuperuser(context, password) };
    },
  },
  {
    name: "replication-password",
    kind: 2,
    description: "changes the replication role's password with SQL, and replication reconnects",
    async run({ cluster, rng }) {
      await cluster.queryLeader(
        `alter role quorate_replication password 'changed ${rng.below(1_000_000)}'`,
        TERMINATE_WALSENDERS,
      );
      return { expectedProblem: /expire|valid until|password/i, mayBeHealthy: true };
    },
  },
  {
    name: "passwords-expire",
    kind: 2,
    description: "expires the passwords of all roles except the application's and the administrator's",
    async run({ cluster }) {
      await cluster.queryLeader(
        `do $$ declare r text; begin for r in select rolname from pg_roles
          where rolcanlogin and rolname not in ('dba', 'shop') loop
          execute format('alter role %I valid until %L', r, now() - interval '1 day'); end loop; end $$`,
        TERMINATE_WALSENDERS,
      );
      return { expectedProblem: /expire|valid until|password/i, mayBeHealthy: true };
    },
  },
];
