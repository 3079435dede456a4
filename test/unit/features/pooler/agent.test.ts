import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ClusterConfig } from "../../../../src/config/cluster_config.js";
import { Agent } from "../../../../src/features/pooler/agent.js";
import type { ReadName } from "../../../../src/features/pooler/service/hosts_file.js";
import { placeholderAddress } from "../../../../src/features/pooler/service/placeholder.js";
import { FakeConsole } from "./service/fake_console.js";
import { fakeSidecar, HOST } from "./service/fake_sidecar.js";

async function startTestAgent(
  nodes: readonly { readonly id: string; readonly port: number }[],
  holdMs = 60_000,
  reads: readonly ReadName[] = [],
) {
  const pgbouncer = await FakeConsole.start();
  const configOf = (of: typeof nodes) => {
    const all = of.map((node) => ({
      ...node,
      host: HOST,
      data_dir: pgbouncer.address.directory,
      postgres: { port: 5432 },
    }));
    return { cluster: "shop", nodes: all } as unknown as ClusterConfig;
  };
  const warnings: string[] = [];
  const agent = new Agent({
    config: configOf(nodes),
    name: "app1",
    tls: () => null,
    console: pgbouncer.address,
    file: join(pgbouncer.address.directory, "quorate.ini"),
    reads,
    holdMs,
    log: { info: () => undefined, warn: (text) => warnings.push(text) },
  });
  onTestFinished(() => agent.close());
  return { agent, pgbouncer, configOf, warnings };
}

test("routes to a leader that was added to the configuration at run time", async () => {
  const [first, second] = [await fakeSidecar(), await fakeSidecar()];
  const { agent, pgbouncer, configOf } = await startTestAgent([{ id: "n1", port: first.port }]);
  first.desk.publish({ state: "serves", term: 2n, askedMs: null, port: 5001 });
  second.desk.publish({ state: "serves", term: 3n, askedMs: null, port: 5002 });
  await expect.poll(() => agent.statusText).toContain("n1");
  agent.setClusters(
    configOf([
      { id: "n1", port: first.port },
      { id: "n2", port: second.port },
    ]),
  );
  await expect.poll(() => agent.statusText).toContain("n2");
  const text = () => readFile(join(pgbouncer.address.directory, "quorate.ini"), "utf8");
  await expect.poll(text).toContain("port=5002");
});

test("follows a member that only a sidecar reports, and disconnects from it after its removal", async () => {
  const [first, second, third] = [await fakeSidecar(), await fakeSidecar(), await fakeSidecar()];
  const { agent } = await startTestAgent([{ id: "n1", port: first.port }]);
  const [n2, n3] = [
    { id: "n2", host: HOST, port: second.port },
    { id: "n3", host: HOST, port: third.port },
  ];
  first.desk.publish({ state: "reads", term: 3n, askedMs: null, port: 5001 });
  first.desk.publishMembers([n2, n3]);
  second.desk.publish({ state: "serves", term: 3n, askedMs: null, port: 5002 });
  // A removed node keeps its last list.
  second.desk.publishMembers([n2, n3]);
  await expect.poll(() => agent.statusText).toContain("n2");
  third.desk.publish({ state: "serves", term: 4n, askedMs: null, port: 5003 });
  await expect.poll(() => agent.statusText).toContain("n3");
  first.desk.publishMembers([n3]);
  await expect.poll(() => second.reports.at(-1)).toEqual([]);
  expect(third.reports.at(-1)).toHaveLength(1);
});

test("keeps the clients paused if the leader is removed from the configuration during a switchover", async () => {
  const [first, second] = [await fakeSidecar(), await fakeSidecar()];
  const nodes = [
    { id: "n1", port: first.port },
    { id: "n2", port: second.port },
  ];
  const { agent, pgbouncer, configOf } = await startTestAgent(nodes);
  first.desk.publishMembers([{ id: "n2", host: HOST, port: second.port }]);
  first.desk.publish({ state: "leaves", term: 0n, askedMs: 5, port: 5001 });
  await expect.poll(() => first.reports.at(-1)?.[0]?.answer?.askedMs).toBe(5);
  second.desk.publish({ state: "serves", term: 2n, askedMs: null, port: 5002 });
  await expect.poll(() => pgbouncer.queries).toContain("RELOAD");
  agent.setClusters(configOf(nodes.slice(0, 1)));
  second.desk.publish({ state: "leaves", term: 2n, askedMs: 77, port: 5002 });
  await expect.poll(() => second.reports.at(-1)?.[0]?.answer).toMatchObject({ askedMs: 77, held: true });
});

test("does not warn about a configured node that is no longer a member", async () => {
  const [first, second, third] = [await fakeSidecar(), await fakeSidecar(), await fakeSidecar()];
  const nodes = [first, second, third].map(({ port }, index) => ({ id: `n${index + 1}`, port }));
  first.desk.publishMembers([{ id: "n2", host: HOST, port: second.port }]);
  for (const { desk } of [second, third]) desk.publish({ state: "closed", term: 0n, askedMs: null, port: 5002 });
  first.desk.publish({ state: "serves", term: 2n, askedMs: null, port: 5001 });
  const { agent, warnings } = await startTestAgent(nodes);
  await expect.poll(() => agent.statusText).toContain("n1");
  await expect.poll(() => [second, third].map(({ reports }) => reports.length)).toEqual([1, 1]);
  for (const { desk } of [third, second]) desk.close();
  await expect.poll(() => [second, third].map(({ reports }) => reports.length > 1)).toEqual([true, true]);
  expect(warnings.flatMap((text) => /\bn\d\b/.exec(text) ?? [])).toEqual(["n2"]);
});

test("loads the first route only once all followers have reported", async () => {
  const sidecars = [await fakeSidecar(), await fakeSidecar(), await fakeSidecar()] as const;
  const nodes = sidecars.map(({ port }, index) => ({ id: `n${index + 1}`, port }));
  // The wait for the reports must not expire on a busy machine.
  const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  const { agent, pgbouncer } = await startTestAgent(nodes, 60_000, [{ name: "shop_ro", database: "shop" }]);
  sidecars[0].desk.publish({ state: "serves", term: 2n, askedMs: null, port: 5001 });
  sidecars[1].desk.publish({ state: "reads", term: 2n, askedMs: null, port: 5002 });
  await expect.poll(() => agent.statusText).toContain("n1");
  await expect.poll(() => pgbouncer.queries).toContain("RESUME");
  sidecars[2].desk.publish({ state: "reads", term: 2n, askedMs: null, port: 5002 });
  const text = () => readFile(join(pgbouncer.address.directory, "quorate.ini"), "utf8").catch(String);
  await expect.poll(text).toContain(`host=${HOST},${HOST} `);
  await agent.close();
  expect(pgbouncer.queries.filter((query) => query === "RELOAD")).toHaveLength(1);
});

test("sends neither writers nor readers to the replaced side of a forced promotion, even after the pause", async () => {
  const sidecars = [await fakeSidecar(), await fakeSidecar(), await fakeSidecar()] as const;
  const nodes = sidecars.map(({ port }, index) => ({ id: `n${index + 1}`, port }));
  const { pgbouncer } = await startTestAgent(nodes, 100, [{ name: "shop_ro", database: "shop" }]);
  const ports = async () => {
    const text = await readFile(join(pgbouncer.address.directory, "quorate.ini"), "utf8").catch(String);
    return [...new Set(text.match(/(?<= port=)\d+/g))].map(Number).sort();
  };
  sidecars[0].desk.publish({ state: "serves", term: 4n, askedMs: null, port: 5001, forceRemoved: 0 });
  sidecars[1].desk.publish({ state: "reads", term: 4n, askedMs: null, port: 5002, forceRemoved: 0 });
  sidecars[2].desk.publish({ state: "closed", term: 0n, askedMs: null, port: 5003 });
  await expect.poll(ports).toEqual([5001, 5002]);
  sidecars[2].desk.publish({ state: "reads", term: 5n, askedMs: null, port: 5003, forceRemoved: 2 });
  await expect.poll(ports).toEqual([placeholderAddress(pgbouncer.address).port, 5003]);
  sidecars[2].desk.publish({ state: "serves", term: 6n, askedMs: null, port: 5003, forceRemoved: 2 });
  await expect.poll(ports).toEqual([5003]);
});

test("resends the pause response after the connection to the leader is lost", async () => {
  const { desk, port, reports } = await fakeSidecar();
  const { pgbouncer } = await startTestAgent([{ id: "n1", port }]);
  desk.publish({ state: "serves", term: 2n, askedMs: null, port });
  await expect.poll(() => pgbouncer.queries).toContain("RELOAD");
  desk.publish({ state: "leaves", term: 2n, askedMs: 77, port });
  await expect.poll(() => reports.at(-1)?.[0]).toMatchObject({ name: "app1", answer: { askedMs: 77, held: true } });
  reports.length = 0;
  // Closing the desk ends its streams, and the same agent reconnects.
  desk.close();
  await expect.poll(() => reports.map(([pooler]) => pooler?.answer?.held)).toEqual([undefined, true]);
});

test("confirms a migration pause at once if the pooler has no clients of the standalone source", async () => {
  const { desk, port, reports } = await fakeSidecar();
  const { pgbouncer } = await startTestAgent([{ id: "n1", port }], 100);
  desk.publish({ state: "serves", term: 2n, askedMs: null, port });
  await expect.poll(() => pgbouncer.queries).toContain("RELOAD");
  const part = { serves: false, turn: 0 };
  desk.publish({ state: "closed", term: 2n, askedMs: null, port, part });
  // The agent pauses clients until the timeout, then resumes them.
  await expect.poll(() => pgbouncer.queries.slice(pgbouncer.queries.indexOf("PAUSE"))).toContain("RESUME");
  desk.publish({ state: "closed", term: 2n, askedMs: 77, port, part });
  await expect.poll(() => reports.at(-1)?.[0]?.answer).toEqual({ askedMs: 77, held: true, running: "" });
});

test("confirms a follower's drain at once if no reads are routed to followers", async () => {
  const { desk, port, reports } = await fakeSidecar();
  const { pgbouncer } = await startTestAgent([{ id: "n2", port }]);
  desk.publish({ state: "leaves", term: 0n, askedMs: 77, port });
  await expect.poll(() => reports.at(-1)?.[0]?.answer).toEqual({ askedMs: 77, held: true, running: "" });
  expect(pgbouncer.queries).not.toContain("PAUSE");
});

test("confirms a follower's drain after rerouting reads, waiting only for that follower's clients", async () => {
  const [leader, follower] = [await fakeSidecar(), await fakeSidecar()];
  const nodes = [leader, follower].map(({ port }, i) => ({ id: `n${i + 1}`, port }));
  const { pgbouncer } = await startTestAgent(nodes, 60_000, [{ name: "shop_ro", database: "shop" }]);
  const text = () => readFile(join(pgbouncer.address.directory, "quorate.ini"), "utf8").catch(() => "");
  leader.desk.publish({ state: "serves", term: 2n, askedMs: null, port: 5001 });
  follower.desk.publish({ state: "reads", term: 2n, askedMs: null, port: 5432 });
  await expect.poll(text).toContain("port=5432");
  const elsewhere = { ptr: "s2", link: "c2", addr: "127.0.0.2", port: 5432 };
  pgbouncer.servers = [{ ptr: "s1", link: "c1", addr: HOST, port: 5432 }, elsewhere];
  pgbouncer.clients = [1, 2].map((n) => ({ ptr: `c${n}`, link: `s${n}`, user: `user${n}`, addr: HOST, port: n }));
  follower.desk.publish({ state: "leaves", term: 0n, askedMs: 77, port: 5432 });
  const answer = () => follower.reports.at(-1)?.[0]?.answer;
  await expect.poll(answer).toEqual({ askedMs: 77, held: false, running: "(user1 at 127.0.0.1:1)" });
  expect(await text()).not.toContain("port=5432");
  pgbouncer.servers = [elsewhere];
  await expect.poll(answer).toEqual({ askedMs: 77, held: true, running: "" });
  expect(pgbouncer.queries).not.toContain("PAUSE");
});
