/** Storage damages a page. The evidence must stay with that node, and the hints must lead to intact data. */
import { open } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { HEAL_MS } from "../harness/cluster.js";
import {
  followHint,
  followReinit,
  paste,
  problemsWith,
  untilAdvised,
  untilHint,
  untilRepaired,
} from "../harness/hints.js";
import { reinitRefusal } from "../harness/reinit.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const CODE = "corrupt_pages";
const ROWS = "1000";
const shared = sharedCluster({ settings: { shared_buffers: "1MB", autovacuum: "off" } });

const count = (id: string, table: string) => shared().queryValue(id, `select count(*) from ${table}`);
const corruptNodes = async () => (await problemsWith(shared(), CODE)).map(({ id }) => id);

/** Leaves the tables on every disk, and neither in shared buffers nor in the WAL that a restart replays. */
async function createTables(...tables: string[]): Promise<void> {
  const cluster = shared();
  const leader = await cluster.leader();
  const filler = `${tables[0]}_filler`;
  for (const table of tables) {
    await cluster.queryValue(leader, `create table ${table} as select generate_series(1, ${ROWS})`);
    await cluster.queryValue(leader, `vacuum freeze ${table}`);
  }
  await cluster.queryValue(leader, "checkpoint");
  const fill = `insert into ${filler} select repeat('x', 1000) from generate_series(1, 2000)`;
  await cluster.queryValue(leader, `create table ${filler} (x text) with (fillfactor = 10); ${fill}`);
  for (const id of cluster.others(leader)) {
    await waitFor("the replay", HEAL_MS, () => count(id, filler).then(Boolean, () => false));
    await cluster.queryValue(id, "checkpoint");
  }
}

async function damage(id: string, table: string): Promise<string> {
  const path = (await shared().queryValue(id, `select pg_relation_filepath('${table}')`)) ?? "";
  const file = await open(join(shared().node(id).dataDir, "pgdata", path), "r+");
  await file.write("damaged!", 8192 + 6000).finally(() => file.close());
  return path;
}

async function damageAndRead(id: string, table: string): Promise<void> {
  const path = await damage(id, table);
  await expect(count(id, table)).rejects.toMatchObject({ code: "XX001" });
  const isLocated = async () =>
    (await problemsWith(shared(), CODE)).some((each) => each.id === id && each.text.includes(path));
  await waitFor(`${id} to report ${path}`, HEAL_MS, isLocated, 500);
}

function untilAllStream() {
  return shared().untilStatus(
    "all nodes to stream",
    ({ leader, term, established, nodes }) =>
      established &&
      nodes.every(
        (node) =>
          node.voter &&
          node.term === term &&
          node.postgres === "running" &&
          node.takeover?.state !== "unchecked" &&
          (node.id === leader || node.streaming === true),
      ),
  );
}

async function expectIntact(...tables: string[]): Promise<void> {
  await untilRepaired(shared(), CODE);
  for (const id of shared().ids) for (const table of tables) expect(await count(id, table)).toBe(ROWS);
}

// Follows postgres/takeover/damage_evidence.ts: switchover
test("a corrupt leader stays reported after the switchover, and is not elected", async () => {
  const cluster = shared();
  const corrupt = await cluster.leader();
  await createTables("items");
  await damageAndRead(corrupt, "items");
  const hint = await untilHint(cluster, CODE);
  await followHint(cluster, hint, "quorate switchover");
  await cluster.killNode(corrupt);
  cluster.start(corrupt);
  await untilAllStream();
  expect(await corruptNodes()).toEqual([corrupt]);
  const second = await cluster.untilLeader();
  await cluster.killNode(second);
  expect(await cluster.untilLeader([second])).not.toBe(corrupt);
  cluster.start(second);
  await untilAllStream();
  await followReinit(cluster, hint, corrupt, "--from leader");
  await expectIntact("items");
});

test("a page that only a clone finds is reported by its source, which can be reinitialized", async () => {
  const cluster = shared();
  const source = await cluster.leader();
  const [cloned = ""] = cluster.others(source);
  await createTables("unread");
  await damage(source, "unread");
  await cluster.stopSidecar(cloned, "SIGHUP");
  expect(await reinitRefusal(cluster, cloned)).toBeUndefined();
  cluster.start(cloned);
  const hint = await untilHint(cluster, CODE, source);
  await untilAllStream();
  expect(await corruptNodes()).toEqual([source]);
  await followHint(cluster, hint, "quorate switchover");
  await untilAllStream();
  await followReinit(cluster, hint, source, "--from leader");
  await expectIntact("unread");
});

test("with damage on every node, service and leader changes continue, and all can be repaired", async () => {
  const cluster = shared();
  const { leader: first, term } = await cluster.untilHealthy();
  await createTables(...cluster.ids);
  for (const id of cluster.ids) await damageAndRead(id, id);
  for (const id of cluster.ids) {
    const url = `http://127.0.0.1:${cluster.node(id).httpPort}/${id === first ? "primary" : "replica"}`;
    expect((await fetch(url)).status).toBe(200);
  }
  expect((await cluster.status())?.term).toBe(term);
  const refused = await paste(cluster, `quorate reinit ${cluster.others(first)[0]} --dry-run -o json`);
  expect(JSON.parse(refused.stdout)).toMatchObject({ refusal: { code: "others_amiss" } });
  await cluster.killNode(first);
  const second = await cluster.untilLeader([first]);
  cluster.start(first);
  await untilAllStream();
  expect(await paste(cluster, `quorate switchover --to ${first}`)).toMatchObject({ code: 0 });
  await untilAllStream();
  expect(await corruptNodes()).toEqual(cluster.ids);

  // The leader's copy of this table is intact, and the rewrite replaces it on all nodes.
  await cluster.queryValue(first, `vacuum full ${second}`);
  await waitFor(`${second} to be verified`, HEAL_MS, async () => !(await corruptNodes()).includes(second), 500);
  await followHint(cluster, await untilAdvised(cluster, "quorate switchover"), "quorate switchover");
  expect(await cluster.untilLeader([first])).toBe(second);
  for (const id of cluster.others(second)) {
    await untilAllStream();
    await followReinit(cluster, await untilHint(cluster, CODE, id), id, "--from leader");
  }
  await expectIntact(...cluster.ids);
});

test("PostgreSQL's own pages pass the verification once the corrupt table is dropped", async () => {
  const leader = await shared().leader();
  await createTables("dropped");
  await damageAndRead(leader, "dropped");
  await shared().queryValue(leader, "drop table dropped");
  expect(await untilRepaired(shared(), CODE)).toMatchObject({ leader });
});
