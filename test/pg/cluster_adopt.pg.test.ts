import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import { adoptShape } from "../../src/api/operation_schemas.js";
import { DIVERGED, severalPrimaries } from "../../src/core/orders/adopt.js";
import { connect, hangUp } from "../../src/local_cluster/client.js";
import { HOST } from "../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster/cluster.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { historyOf } from "./cluster/insight.js";
import { Load } from "./cluster/load.js";
import {
  copyPlain,
  makePlain,
  makeStandby,
  plainDir,
  plainWithStandbys,
  startPlain,
  stopPlain,
} from "./cluster/plain.js";
import { ownCluster } from "./cluster/scenarios.js";
import { waitForValue } from "./cluster/waiting.js";

async function adopt(cluster: TestCluster, ...more: string[]) {
  const { code, stdout, stderr } = await quorate(
    ["adopt", "-c", cluster.home.config, "-o", "json", "--yes", "--wait-for-clones", ...more],
    HEAL_MS,
  );
  // Without a sidecar that answers there is no JSON.
  return { code, stderr, json: stdout === "" ? null : adoptShape.parse(JSON.parse(stdout)) };
}

/** Asks until the sidecars have looked at everything: each look takes a moment. */
function planned(cluster: TestCluster) {
  let last = "";
  return waitForValue(
    () => `a plan for the adoption: ${last}`,
    HEAL_MS,
    async () => {
      const { json, stderr } = await adopt(cluster, "--dry-run");
      last = json?.refusal?.reason ?? json?.reason ?? stderr;
      return json?.plan ?? null;
    },
  );
}

/** The longest time in which no write was acknowledged. */
function longestPause(load: Load): () => number {
  const acked = load.ledger.get("acked");
  let [count, sinceMs, longest] = [acked.length, performance.now(), 0];
  const timer = setInterval(() => {
    if (acked.length === count) return;
    longest = Math.max(longest, performance.now() - sinceMs);
    [count, sinceMs] = [acked.length, performance.now()];
  }, 5);
  onTestFinished(() => clearInterval(timer));
  return () => longest;
}

test("a primary under load with two standbys is adopted: nothing is lost, and nothing copied", {
  tags: ["gate"],
}, async (context) => {
  const cluster = await ownCluster(context);
  await plainWithStandbys(cluster, ["n2", "n3"]);
  const postmasters = cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);
  cluster.startAll();
  await cluster.untilStatus("the data to be reported", ({ blocked }) => blocked?.code === "not_adopted");
  const { stdout } = await quorate(["status", "-c", cluster.home.config]);
  expect(stdout).toContain("quorate adopt");
  const load = await Load.startOn(cluster, "n1");
  onTestFinished(() => load.abandon());
  expect((await planned(cluster)).nodes.map(({ does }) => does)).toEqual(["leads", "follows", "follows"]);
  expect(cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid)).toEqual(postmasters);
  const pause = longestPause(load);
  const { code, json, stderr } = await adopt(cluster);
  expect(code, stderr).toBe(0);
  // On a busy disk the first term may fail, and the nodes go on by themselves.
  expect(json).toMatchObject({ ok: true, leader: "n1" });
  await load.goesOn();
  process.stderr.write(`adopted in ${json?.took_ms} ms; no write was acknowledged for ${Math.round(pause())} ms\n`);
  await load.settle();
  for (const id of cluster.ids) {
    expect(await cluster.askPostgres(id, "select count(*) from kept")).toBe("1000");
    expect(cluster.marks(id, "cloning")).toEqual([]);
  }
  const adopted = await waitForValue("the history to call it an adoption", HEAL_MS, async () =>
    (await historyOf(cluster, "n1"))?.find((term) => term.adopted === true),
  );
  expect(adopted).toMatchObject({ founding: true });
});

test("data that is not the primary's, and a manager that still runs, are refused, and nothing is touched", async (context) => {
  const cluster = await ownCluster(context);
  await plainWithStandbys(cluster, []);
  // A copy of the disk that was started by itself once: the same system and timeline, and other rows.
  await stopPlain(cluster, "n1");
  await copyPlain(cluster, "n1", "n2");
  await startPlain(cluster, "n2");
  await cluster.askPostgres("n2", "insert into kept select generate_series(2001, 3000)");
  await stopPlain(cluster, "n2");
  await makeStandby(cluster, "n2", "n1");
  await makePlain(cluster, "n3");
  for (const id of cluster.ids) await startPlain(cluster, id);
  const patroni = await connect({ host: HOST, port: cluster.node("n1").pgPort }, HEAL_MS);
  onTestFinished(() => hangUp(patroni));
  await patroni.query("set application_name = 'Patroni'");
  const postmasters = cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);
  cluster.startAll();
  const system = await cluster.askPostgres("n3", "select system_identifier from pg_control_system()");
  let reason = "";
  await waitForValue(
    () => `all refusals: ${reason}`,
    HEAL_MS,
    async () => {
      const { code, json } = await adopt(cluster);
      reason = json?.refusal?.reason ?? "";
      expect(code).not.toBe(0);
      const all = [severalPrimaries(["n1", "n3"]).reason, `n2 ${DIVERGED}`, String(system), "Patroni"];
      return all.every((part) => reason.includes(part)) ? true : null;
    },
  );
  for (const id of cluster.ids) await cluster.stopSidecar(id, "SIGINT");
  expect(cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid)).toEqual(postmasters);
  expect(await cluster.askPostgres("n1", "select count(*) from kept")).toBe("1000");
  // A primary waits for its standbys when it stops.
  for (const id of ["n2", "n3", "n1"]) await stopPlain(cluster, id);
});

test("a stopped primary in a folder of its own, as after a restore, becomes a cluster, and the empty nodes clone", async (context) => {
  const cluster = await ownCluster(context);
  await plainWithStandbys(cluster, []);
  await stopPlain(cluster, "n1");
  const restored = join(cluster.home.dir, "n1", "main");
  await rename(plainDir(cluster, "n1"), restored);
  const config = parse(await readFile(cluster.home.config, "utf8")) as {
    nodes: Record<string, { postgres: Record<string, unknown>; data_dir: string }>;
  };
  Object.assign(config.nodes.n1?.postgres ?? {}, { data_dir: restored });
  Object.assign(config.nodes.n1 ?? {}, { data_dir: "n1/quorate" });
  await writeFile(cluster.home.config, stringify(config));
  cluster.startAll();
  expect((await planned(cluster)).nodes.map(({ does }) => does)).toEqual(["leads", "clones", "clones"]);
  expect((await adopt(cluster)).json).toMatchObject({ ok: true, leader: "n1", term: 2 });
  await cluster.healed();
  for (const id of cluster.ids) expect(await cluster.askPostgres(id, "select count(*) from kept")).toBe("1000");
  expect(await readFile(join(restored, "PG_VERSION"), "utf8")).toMatch(/^\d+\n$/);
});
