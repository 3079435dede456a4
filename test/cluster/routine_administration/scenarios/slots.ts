import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { waitFor } from "../../harness/waiting.js";
import { ADMINISTRATOR, type YearCluster } from "../cluster.js";
import type { Scenario } from "../scenario.js";

const RECEIVED_MS = 30_000;

const countSlots = (name: string) => `select count(*) from pg_replication_slots where slot_name = '${name}'`;

async function dropEverywhere(cluster: YearCluster, name: string): Promise<void> {
  // A standby refuses to drop a synchronized slot, and removes it itself once the primary has.
  const drop = `select count(pg_drop_replication_slot(slot_name)) from pg_replication_slots s
                 where slot_name = '${name}' and not (pg_is_in_recovery() and to_jsonb(s) @> '{"synced": true}')`;
  for (const id of cluster.tested.ids) await cluster.queryNode(id, drop);
}

/** A user's slot must survive a failover, unless `status` warned beforehand that it would not. */
async function expectSlot(cluster: YearCluster, name: string): Promise<void> {
  const leader = await cluster.waitUntilSettled(`a leader with the slot ${name}`);
  if ((await cluster.queryNode(leader, countSlots(name))) !== "1")
    throw new Error(`slot ${name} is missing on leader ${leader}, and status gave no warning`);
}

/** Subscribers and archivers that read WAL through their own slots. */
export const USER_SLOTS: readonly Scenario[] = [
  {
    name: "subscriber",
    kind: 5,
    description: "creates a logical replication slot for a data warehouse, and abandons it",
    async run({ cluster, defer }) {
      const failover = cluster.major >= 17 ? ", false, false, true" : "";
      defer(() => dropEverywhere(cluster, "warehouse"));
      await cluster.queryLeader(
        "drop publication if exists warehouse",
        "create publication warehouse for table orders",
        `select pg_create_logical_replication_slot('warehouse', 'pgoutput'${failover})`,
        "update orders set what = what where id <= 100",
      );
      return {
        expectedProblem: /warehouse/,
        mayBeHealthy: true,
        async verify(moment) {
          await expectSlot(cluster, "warehouse");
          if (moment.startsWith("before")) return;
          const leader = await cluster.waitUntilSettled("followers without a slot that retains WAL");
          const column = cluster.major >= 17 ? "not synced" : "true";
          const left = `${countSlots("warehouse")} and ${column}`;
          for (const id of cluster.tested.others(leader))
            if ((await cluster.queryNode(id, left)) !== "0")
              throw new Error(`${id} is no longer the leader, but its slot warehouse still retains WAL and dead rows`);
        },
      };
    },
  },
  {
    name: "wal-receiver",
    kind: 5,
    description: "starts pg_receivewal with its own slot",
    skipReason: ({ binDir }) =>
      existsSync(join(binDir, "pg_receivewal")) ? null : "this PostgreSQL installation has no pg_receivewal",
    async run({ cluster, defer, rng }) {
      const dir = cluster.pathOf(`received-${rng.below(1_000_000)}`);
      await mkdir(dir);
      defer(() => dropEverywhere(cluster, "barman"));
      await cluster.queryLeader("select pg_create_physical_replication_slot('barman', true)");
      const ports = cluster.tested.plan.nodes.map(({ pgPort }) => pgPort).join(",");
      const uri = `host=${HOST},${HOST},${HOST} port=${ports} user=${ADMINISTRATOR.user} target_session_attrs=read-write`;
      const receiver = spawn(join(cluster.binDir, "pg_receivewal"), ["-D", dir, "-S", "barman", "-d", uri], {
        env: { ...process.env, PGPASSWORD: ADMINISTRATOR.password },
        stdio: "ignore",
      });
      defer(async () => {
        const exited = once(receiver, "exit");
        if (receiver.exitCode === null && receiver.kill()) await exited;
      });
      return {
        expectedProblem: /barman/,
        mayBeHealthy: true,
        async verify() {
          await expectSlot(cluster, "barman");
          const segment = await cluster.queryLeader("select pg_walfile_name(pg_switch_wal())");
          await waitFor(`${segment} to be received by pg_receivewal`, RECEIVED_MS, async () =>
            (await readdir(dir)).some((name) => name === segment),
          );
        },
      };
    },
  },
];
