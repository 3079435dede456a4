/** Follows docs/security/tls.md#https-on-the-health-port on a running cluster, with real HAProxy and Prometheus. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { parseDocument } from "yaml";
import { haproxySection } from "../../../src/config/haproxy_section.js";
import { reloadAllShape } from "../../../src/json_output/operation_schemas.js";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser } from "../../../src/platform/process/os_user.js";
import { needsPrograms } from "../../deployment/packages/prerequisites.js";
import { tempDir } from "../../support/temp_dir.js";
import { get, webCertificate, writeCertificate } from "../../unit/sidecar/http/https_client.js";
import { runJson } from "../features/restore/harness/restore_commit.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { runHaproxy, runUntilTestEnds } from "../harness/haproxy.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

/** Longer than HAProxy needs to close the sessions of a node that fails its checks. */
const THREE_CHECKS_MS = 2_500;

async function reloadWith(cluster: TestCluster, http: object, expectedCode = 0): Promise<void> {
  const document = parseDocument(await readFile(cluster.home.config, "utf8"));
  document.set("http", http);
  await writeFile(cluster.home.config, document.toString());
  const { code, stdout, stderr } = await runJson(cluster, "reload", "--all");
  expect(code, stdout + stderr).toBe(expectedCode);
}

/** Starts HAProxy. Returns a function that opens a session on the primary. */
async function proxy(cluster: TestCluster, options: string) {
  const [port = 0] = await freePorts(1);
  const section = haproxySection(
    "write",
    `${HOST}:${port}`,
    cluster.plan.nodes.map((node) => ({ ...node, host: HOST })),
  );
  await runHaproxy("haproxy", section.replace("shutdown-sessions", `$& inter 1s fastinter 500ms ${options}`));
  return () =>
    waitForValue("a session on the primary", HEAL_MS, async () => {
      const client = await connect({ host: HOST, port }).catch(() => null);
      if (client === null) return null;
      onTestFinished(() => disconnect(client));
      await delay(THREE_CHECKS_MS);
      const result = await client.query("select where not pg_is_in_recovery()").catch(() => null);
      return result?.rowCount === 1 ? client : null;
    });
}

async function expectScraped(cluster: TestCluster, ca_file: string, series: string): Promise<void> {
  const [dir, [port = 0]] = [await tempDir(), await freePorts(1)];
  const targets = cluster.plan.nodes.map(({ httpPort }) => `${HOST}:${httpPort}`);
  const job = {
    job_name: "quorate",
    scrape_interval: "3s",
    scheme: "https",
    tls_config: { ca_file },
    static_configs: [{ targets }],
  };
  await writeFile(join(dir, "config.yml"), JSON.stringify({ scrape_configs: [job] }));
  runUntilTestEnds("prometheus", [
    `--config.file=${dir}/config.yml`,
    `--storage.tsdb.path=${dir}/data`,
    `--web.listen-address=${HOST}:${port}`,
  ]);
  await waitFor(`Prometheus to have ${series} of all nodes`, HEAL_MS, async () => {
    const response = await get(port, `/api/v1/query?query=${encodeURIComponent(series)}`).catch(() => null);
    return response?.status === 200 && JSON.parse(response.body).data.result.length === targets.length;
  });
}

test("sessions survive the change to HTTPS, renewals and a sidecar restart", {
  ...needsPrograms("haproxy", "prometheus"),
  timeout: 3 * HEAL_MS,
}, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create());
  cluster.startAll();
  const leader = await cluster.leader();
  const [{ httpPort }, { dir }] = [cluster.node(leader), cluster.home];
  const [clusterCa, first, renewed] = [cluster.adminTls?.ca, await webCertificate(), await webCertificate()];
  const caFile = join(dir, "trusted.crt");
  await writeFile(caFile, [clusterCa, first.ca, renewed.ca].join(""));

  const plainSession = await (await proxy(cluster, ""))();
  await reloadWith(cluster, { https: "optional" });
  const openSession = await proxy(cluster, `check-ssl verify required ca-file ${caFile}`);
  const session = await openSession();
  await plainSession.query("select");
  await reloadWith(cluster, { https: "required" });
  expect((await get(httpPort, "/primary")).status).toBe(403);
  await expectScraped(cluster, caFile, "up == 1");
  for (const path of ["/cluster", "/ui"])
    expect((await get(httpPort, path, clusterCa)).body).toContain(`"https://${HOST}:`);

  const own = { https: "required", cert: join(dir, "web.crt"), key: join(dir, "web.key") };
  await reloadWith(cluster, own, 4);
  await writeCertificate(own, first);
  for (const path of [own.cert, own.key]) await chownToUser(await chooseOsUser({}), path);
  await reloadWith(cluster, own);
  await writeCertificate(own, { ...renewed, cert: renewed.cert.slice(0, 300) });
  await waitFor("the rejection", HEAL_MS, () => cluster.logEvents(leader, "https_not_loaded").length > 0);
  const reloaded = await runJson(cluster, "reload", "--all");
  expect([reloaded.code, reloaded.stderr]).toEqual([0, expect.stringContaining(own.cert)]);
  for (const { warnings } of reloadAllShape.parse(JSON.parse(reloaded.stdout)).nodes)
    expect(warnings).toContain("certificate_renewal_due");
  await cluster.stopSidecar(leader);
  await session.query("select");
  await delay(THREE_CHECKS_MS);
  expect((await get(httpPort, "/primary", first.ca)).status).toBe(200);
  cluster.start(leader);
  await waitFor("the next sidecar", HEAL_MS, () =>
    get(httpPort, "/liveness", first.ca).then(
      ({ status }) => status === 200,
      () => false,
    ),
  );
  expect(await cluster.leader()).toBe(leader);
  await writeCertificate(own, renewed);
  await waitFor("the renewal", HEAL_MS, () => get(httpPort, "/", renewed.ca).then(Boolean, () => false));
  await expectScraped(cluster, caFile, 'quorate_certificate_lifetime_seconds{certificate="https"}');
  await session.query("select");

  const next = await cluster.crashLeader(leader);
  const { rows } = await (await openSession()).query("select inet_server_port() as port");
  expect(rows).toEqual([{ port: cluster.node(next).pgPort }]);
});
