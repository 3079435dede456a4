import { expect, test } from "vitest";
import { RegionCluster } from "../features/regions/harness/regions.js";
import { untilOneStream } from "../features/regions/harness/relays.js";
import { HEAL_MS } from "../harness/cluster.js";
import { waitFor } from "../harness/waiting.js";

const KEEP_WAL_MB = 256;

/** Writes more WAL than a slot retains, and checks that the leader's slots follow the nodes' positions. */
async function writeBeyondKeepWal({ cluster }: RegionCluster, leader: string): Promise<void> {
  const slots = "from pg_replication_slots where slot_name like 'quorate\\_b%'";
  for (let written = 0; written <= KEEP_WAL_MB + 48; written += 48) {
    for (let segment = 0; segment < 3; segment++)
      await cluster.queryValue(leader, "select pg_logical_emit_message(true, 'test', 'x'), pg_switch_wal()");
    const end = await cluster.queryValue(leader, "select pg_logical_emit_message(true, 'test', 'x')");
    for (const id of cluster.ids) await cluster.queryValue(id, "checkpoint");
    expect(await cluster.queryValue(leader, `select count(*)::text ${slots} and wal_status = 'lost'`)).toBe("0");
    const behind = `select count(*)::text ${slots} and (restart_lsn < '${end}' or (xmin is not null and not active))`;
    await waitFor(
      "the leader's slots to advance",
      HEAL_MS,
      async () => (await cluster.queryValue(leader, behind)) === "0",
    );
  }
}

test("a remote region receives one WAL stream through failures and a switchover, and no node is cloned", async (context) => {
  const nodeKeys = { a1: { priority: 9 }, a2: { priority: 8 }, a3: { priority: 7 } };
  const plan = {
    detect: "5s",
    sections: { rejoin: { keep_wal: `${KEEP_WAL_MB}MB` } },
    settings: { hot_standby_feedback: "on", min_wal_size: "32MB", max_wal_size: "96MB" },
  };
  const regions = await RegionCluster.create(context, "B", { east: 3, west: 3, plan, olderSpelling: true, nodeKeys });
  const { cluster } = regions;
  regions.connectDirectly();
  cluster.startAll();
  await cluster.queryValue(await cluster.leader(), "create table public.demo_ledger (n bigint primary key)");
  const [east, west] = [regions.ids("east"), regions.ids("west")];
  const clones = () => cluster.logs().filter(({ mark }) => mark === "cloning").length;
  const initialClones = clones();
  const first = await regions.untilLeaderIn("east");
  const relay = await untilOneStream(regions, first, west);
  const rows = [...(await regions.write(first, 5))];
  await regions.untilRowsIn("west", rows);
  const others = west.filter((id) => id !== relay);
  const { stdout } = await regions.commandOn(first, ["status", "-o", "json"]);
  const upstreams = others.map((id) => expect.objectContaining({ id, upstream: relay, streaming: true }));
  expect(JSON.parse(stdout).nodes).toEqual(expect.arrayContaining(upstreams));

  await cluster.queryValue(first, "select pg_create_physical_replication_slot('archiver', true)");
  const hasCopy = "select count(*)::text from pg_replication_slots where slot_name = 'archiver'";
  for (const id of others)
    await waitFor(`${id} to copy the user slot`, HEAL_MS, async () => (await cluster.queryValue(id, hasCopy)) === "1");
  await cluster.queryValue(first, "select pg_drop_replication_slot('archiver')");
  await writeBeyondKeepWal(regions, first);

  await cluster.killNode(relay);
  rows.push(...(await regions.write(first, 5)));
  const nextRelay = await untilOneStream(regions, first, others);
  cluster.start(relay);
  expect(await untilOneStream(regions, first, west)).toBe(nextRelay);

  const term = (await cluster.untilHealthy()).term;
  await cluster.killPostmaster(first);
  await cluster.untilLeaderAfter(term);
  const second = await regions.untilLeaderIn("east");
  rows.push(...(await regions.write(second, 5)));
  const lastRelay = await untilOneStream(regions, second, west);
  const oldSlots = `select count(*)::text from pg_replication_slots where slot_name like '%\\_via${term}'`;
  for (const id of west) expect(await cluster.queryValue(id, oldSlots)).toBe("0");
  // The former leader may have diverged.
  await cluster.untilHealthy();
  const clonesOfFirst = cluster.logEvents(first, "cloning").length;

  const target = west.find((id) => id !== lastRelay) ?? "";
  const { code, stderr } = await regions.commandOn(second, ["switchover", "--to", target]);
  expect(code, stderr).toBe(0);
  expect(await regions.untilLeaderIn("west")).toBe(target);
  rows.push(...(await regions.write(target, 5)));
  await untilOneStream(regions, target, east);
  await regions.untilRowsIn("east", rows);
  await regions.untilRowsIn("west", rows);
  expect(clones()).toBe(initialClones + clonesOfFirst);
});
