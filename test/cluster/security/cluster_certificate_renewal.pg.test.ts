import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readdir, readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { expect, test } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { Bouncer, NEEDS_PGBOUNCER } from "../features/pooler/harness/bouncer.js";
import { PooledClients } from "../features/pooler/harness/pooled_clients.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { followHint, untilHint, untilRepaired } from "../harness/hints.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { ADMINISTRATOR } from "../harness/tls.js";
import { waitFor } from "../harness/waiting.js";

/** A node can miss one renewal and return, as long as it is down for less than half of this. */
const LIFETIME_MS = 60_000;
const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");
const [WITNESS, OBSERVER, REMOVED] = ["n3", "n4", "n5"];

/** Returns the expiry of the certificate that PostgreSQL presents to a client with `sslmode=verify-full`. */
async function servedUntilMs(port: number, ca: string): Promise<number> {
  const socket = connect(port, HOST);
  try {
    socket.write(SSL_REQUEST);
    await once(socket, "data");
    const secured = connectTls({ socket, ca, servername: "localhost" });
    await once(secured, "secureConnect");
    return Date.parse(secured.getPeerCertificate().valid_to);
  } finally {
    socket.destroy();
  }
}

test("all members, an observer and a pooler outlive their certificates, but a removed node does not", {
  ...NEEDS_PGBOUNCER,
}, async (context) => {
  const roles = { [WITNESS]: { witness: true as const }, [OBSERVER]: { keys: { observer: true } } };
  const created = await TestCluster.create(5, {}, (nodes) => nodes.map((node) => ({ ...node, ...roles[node.id] })));
  const cluster = await dedicatedCluster(context, created);
  const run = (...args: string[]) => quorate([...args, "-c", cluster.home.config, "-o", "json"], HEAL_MS);
  cluster.runCommandsOn(ADMINISTRATOR);
  cluster.startAll();
  await cluster.untilHealthy();
  expect((await run("remove", REMOVED, "--yes")).code).toBe(0);

  const holders = cluster.others(REMOVED);
  const issuedMs = Date.now();
  /** The position of the node's certificate among the successors. */
  const renewals = (id: string) => {
    const untilMs = Date.parse(String(cluster.logEvents(id, "tls_reloaded").at(-1)?.data.until));
    return Math.round((untilMs - issuedMs) / (LIFETIME_MS / 2)) - 2;
  };
  const untilRenewed = (ids: readonly string[], count: number) =>
    waitFor(`renewal ${count} on ${ids}`, HEAL_MS, () => ids.every((id) => renewals(id) >= count));
  await cluster.certificates.reissueRenewable(cluster.plan, LIFETIME_MS);
  const installed = (id: string, name: string) =>
    readFile(join(cluster.home.dir, "quorate-tls/nodes", id, name), "utf8");
  const [ca, first] = [await installed("n1", "ca.crt"), await installed("n1", "tls.crt")];
  const bouncer = await Bouncer.start(cluster);
  const clients = [await bouncer.client(), await bouncer.client()];
  await clients[0]?.query("create table held (n int)");
  const writers = new PooledClients(clients, 100);
  const load = await loadOn(cluster);
  const before = await cluster.untilStatus("a leader", ({ established }) => established);

  // The installed certificates have expired after the second renewal.
  await untilRenewed(holders, 2);
  await writers.waitForProgress();
  expect(await writers.end()).toEqual([]);
  expect(await cluster.status()).toMatchObject({ leader: before.leader, term: before.term });
  expect(renewals(REMOVED)).toBe(0);
  expect(cluster.logs().filter(({ mark }) => mark === "tls_not_renewed")).toEqual(
    cluster.logEvents(REMOVED, "tls_not_renewed"),
  );
  expect(cluster.logEvents(REMOVED, "tls_not_renewed")).toHaveLength(1);
  await cluster.killNode(REMOVED);

  // The leader fails, and is down while the others renew. Its successor needs another data member for its own renewal.
  const leader = before.leader ?? "";
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  await load.expectProgress();
  await untilRenewed([WITNESS, OBSERVER], 3);
  await rm(join(cluster.node(leader).dataDir, "state", "certificate_renewal"));
  cluster.start(leader);
  await untilRenewed(holders, 4);

  // Commands on a node, PostgreSQL and the agent's new connection to the restarted sidecar all use renewed certificates.
  cluster.runCommandsOn(leader);
  const status = statusShape.parse(JSON.parse((await run("status", "--node", leader)).stdout));
  expect(status.poolers).toEqual([{ name: "app1" }]);
  const codes = status.nodes.flatMap(({ troubles }) => troubles?.map(({ code }) => code) ?? []);
  expect(codes.filter((code) => code.startsWith("certificate_"))).toEqual([]);
  expect(await readdir(join(cluster.home.dir, "bouncer"))).toContain("quorate.tested.renewal");
  for (const id of ["n1", "n2", OBSERVER])
    expect(await servedUntilMs(cluster.node(id).pgPort, ca)).toBeGreaterThan(
      Date.parse(new X509Certificate(first).validTo),
    );
  cluster.runCommandsOn(ADMINISTRATOR);
  expect((await run("switchover", "--to", leader)).code).toBe(0);
  await waitFor("the agent to follow", HEAL_MS, () => bouncer.routesTo(cluster.node(leader).pgPort));
  await load.stopAndVerifyOn(["n1", "n2"], leader);
  expect(await installed("n1", "tls.crt")).toBe(first);
});

test("tls init --renew repairs a renewal that no node can serve, and a cluster whose certificates have expired", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.runCommandsOn(ADMINISTRATOR);
  cluster.startAll();
  await cluster.untilHealthy();

  // The other nodes have certificates without renewals, as before 0.9.0.
  await cluster.certificates.reissueRenewable(cluster.plan, LIFETIME_MS, "n1");
  const hint = await untilHint(cluster, "certificate_renewal_failed", "n1");
  // Follows platform/tls/renewer.ts: tls init
  await followHint(cluster, hint, "quorate tls init --renew");
  await untilRepaired(cluster, "certificate_renewal_failed");

  await cluster.killNodes(cluster.ids);
  await cluster.certificates.reissueRenewable(cluster.plan, 1);
  const refused = await cluster.run("n1");
  expect(refused.code).toBe(78);
  await followHint(cluster, refused.stderr, "quorate tls init --renew");
  cluster.startAll();
  await cluster.untilHealthy();
});
