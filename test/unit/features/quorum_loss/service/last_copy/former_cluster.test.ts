import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findTraceOfOtherCluster } from "../../../../../../src/features/quorum_loss/service/last_copy/former_cluster.js";
import { slotName } from "../../../../../../src/postgres/replication/slots.js";
import { tempDir } from "../../../../../support/temp_dir.js";

const NODES = ["shop-0", "shop-1"].map((id) => ({ id, data_dir: `/var/lib/quorate/shop/${id}` }));
const configIn = (dir: string) => `/var/lib/quorate/${dir}/state/postgres/postgresql.conf`;
const slotOf = (id: string) => slotName({ id, incarnation: "8f3a09c2b71d4e55" });

interface Data {
  readonly configFile?: string;
  readonly upstreamSlot?: string;
  readonly slots?: readonly string[];
}

async function hasTrace({ configFile, upstreamSlot = "", slots = [] }: Data): Promise<boolean> {
  const dir = await tempDir();
  if (configFile !== undefined)
    await writeFile(join(dir, "postmaster.opts"), `/bin/postgres "-c" "config_file=${configFile}"\n`);
  await writeFile(join(dir, "postgresql.auto.conf"), `primary_slot_name = '${upstreamSlot}'\n`);
  for (const slot of slots) await mkdir(join(dir, "pg_replslot", slot), { recursive: true });
  return (await findTraceOfOtherCluster(dir, NODES)) !== null;
}

test.for<[string, Data]>([
  ["another cluster's data_dir", { configFile: configIn("live/shop-0"), upstreamSlot: slotOf("shop-0") }],
  ["the standby of another cluster", { configFile: configIn("shop/shop-0"), upstreamSlot: slotOf("live-0") }],
  ["a relayed standby of another cluster", { upstreamSlot: "quorate_live_0_via7" }],
  ["the primary of another cluster", { slots: ["quorate_archive", slotOf("live-1"), slotOf("live-2")] }],
])("finds a trace of %s", async ([, data]) => {
  expect(await hasTrace(data)).toBe(true);
});

test.for<[string, Data]>([
  ["a restored backup", {}],
  ["the data of any configured node", { configFile: configIn("shop/shop-1"), upstreamSlot: slotOf("shop-1") }],
  ["a server that was started by hand", { configFile: "/etc/postgresql/15/main/postgresql.conf" }],
  ["a primary that also has the slot of a removed node", { slots: [slotOf("gone"), slotOf("shop-1")] }],
  ["a single node with other slots", { slots: ["quorate_archive", "quorate_feed_orders", "quorate_move_5", "barman"] }],
])("finds no trace in %s", async ([, data]) => {
  expect(await hasTrace(data)).toBe(false);
});
