import { expect, onTestFinished, test } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { MountedFiles } from "../harness/mounted_files.js";
import { loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

/** Probes `/liveness` of all nodes until the test ends. Returns the failures so far. */
function probeLiveness(cluster: TestCluster): readonly string[] {
  const failures: string[] = [];
  const timer = setInterval(() => {
    for (const { id, httpPort } of cluster.plan.nodes)
      fetch(`http://${HOST}:${httpPort}/liveness`, { method: "HEAD" }).then(
        ({ ok, status }) => ok || failures.push(`${id}: ${status}`),
        (error: Error) => failures.push(`${id}: ${error.cause}`),
      );
  }, 100);
  onTestFinished(() => clearInterval(timer));
  return failures;
}

const untilReloads = (files: MountedFiles, count: number) =>
  waitFor(`${count} reloads`, HEAL_MS, () => files.events("adopted", "not_adopted").length >= count, 500);

test("a changed file is reloaded one node at a time, without interruption", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const verify = await files.expectNoInterruption();
  const failures = probeLiveness(cluster);
  await files.deliver({ settings: { work_mem: "6MB" } });
  await files.untilSetting("work_mem", "6MB");
  const events = files.events("reload", "adopted");
  const order = events.filter((_, i) => i % 2 === 0).map((event) => event.split(" ")[0]);
  expect(events).toEqual(order.flatMap((id) => [`${id} reload`, `${id} adopted`]));
  expect([...order].sort()).toEqual(cluster.ids);
  expect(failures).toEqual([]);
  await verify();
});

test("an invalid setting changes nothing, and a file with other nodes is applied in any order", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const leader = await cluster.leader();
  const verify = await files.expectNoInterruption();
  await files.deliver({ settings: { work_mem: "plenty" } });
  const { nodes } = await files.untilProblem("reload_refused");
  // Only the message of PostgreSQL quotes the value.
  expect(JSON.stringify(nodes[0]?.troubles)).toContain("plenty");
  expect(files.events("reload_refused", "reload").sort()).toEqual(cluster.ids.map((id) => `${id} reload_refused`));

  const [omitted = "", kept = ""] = cluster.others(leader);
  const { plan } = cluster;
  const added = cluster.node(await cluster.addNode());
  cluster.plan = plan;
  const scaled = { nodes: [...plan.nodes.filter(({ id }) => id !== omitted), added], settings: { work_mem: "7MB" } };
  for (const id of [leader, kept]) {
    await files.deliver(scaled, [id]);
    await files.untilSetting("work_mem", "7MB", [id]);
  }
  await files.deliver(scaled, [omitted]);
  await files.untilProblem("reload_skipped", [omitted]);
  await files.deliver({}, []);
  await verify();
});

test("timings.detect is raised on the leader last and lowered on it first", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const leader = await cluster.leader();
  const followers = cluster.others(leader);
  const verify = await files.expectNoInterruption();
  for (const [detect, first, reloads] of [
    ["30s", [leader], 3],
    ["4s", followers, 6],
  ] as const) {
    await files.deliver({ detect }, first);
    await cluster.untilStatus("the nodes that must not begin to wait", ({ nodes }) =>
      nodes.every(({ id, troubles }) => !first.includes(id) || JSON.stringify(troubles).includes("timings.detect")),
    );
    await files.deliver({ detect });
    await untilReloads(files, reloads);
  }
  expect(files.events("reload").slice(2, 4)).toEqual([`${leader} reload`, `${leader} reload`]);
  await verify();
});

test("a member that is down does not block the reload", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const [down = ""] = cluster.others(await cluster.leader());
  const verify = await files.expectNoInterruption(cluster.others(down));
  await cluster.killNode(down);
  await files.deliver({ settings: { work_mem: "6MB" } });
  await files.untilSetting("work_mem", "6MB", cluster.others(down));
  cluster.start(down);
  await cluster.untilHealthy();
  await verify();
});

test("a file is applied to a cluster that has no leader because of the previous one", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  await cluster.untilHealthy();
  await cluster.killNodes(cluster.ids);
  // PostgreSQL cannot listen on a privileged port.
  await files.deliver({ nodes: cluster.plan.nodes.map((node, i) => ({ ...node, pgPort: 1 + i })), detect: "2s" });
  cluster.startAll();
  await cluster.untilStatus(
    "PostgreSQL to fail on all nodes",
    ({ leader, nodes }) => leader === null && nodes.every(({ postgres }) => postgres === "failed"),
  );
  await files.deliver({});
  await cluster.untilHealthy();
});

test("the leader switches over for a change that restarts PostgreSQL at the reload", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const { leader, term } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  await files.deliver({ settings: { archive_command: "true" } });
  await waitFor("the leader to reload", HEAL_MS, () => cluster.logEvents(leader, "reload").length > 0, 500);
  const after = await cluster.untilHealthy();
  expect(files.events("reload", "switchover_asked").slice(2)).toEqual([
    `${leader} switchover_asked`,
    `${leader} reload`,
  ]);
  expect([after.leader === leader, after.term]).toEqual([false, (term ?? 0) + 1]);
  await load.stopAndVerify();
});

test("with automatic.membership, a leader that the file omits is replaced and removed", async (context) => {
  const files = await MountedFiles.bootstrap(context, "reload: true, membership: true");
  const { cluster } = files;
  const leader = await cluster.leader();
  await files.deliver({ nodes: cluster.plan.nodes.filter(({ id }) => id !== leader) });
  await cluster.untilStatus(
    "the removal",
    ({ ruleset }) => ruleset?.decided === true && !ruleset.cohort.includes(leader),
  );
  expect(files.events("switchover_asked")).toEqual([`${leader} switchover_asked`]);
});
