import { appendFile, chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { probeServer } from "../../../../src/features/pooler/service/server_probe.js";
import { readServerTls } from "../../../../src/features/pooler/service/tls_files.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { tempDir } from "../../../support/temp_dir.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { StandaloneServer } from "../../harness/standalone_server.js";
import { NEEDS_PGBOUNCER } from "./harness/bouncer.js";
import { newCertificate, poolerPod, project } from "./harness/pooler_pod.js";
import { poolerSetup } from "./harness/pooler_setup.js";

test("the probe verifies what PgBouncer's sslmode verifies, and adds nothing to the server log", async () => {
  const root = await tempDir();
  await chmod(root, 0o755);
  await project(root, await newCertificate());
  await writeFile(join(root, "other.crt"), (await newCertificate())["ca.crt"]);
  const conf = [
    `listen_addresses = '${HOST},127.0.0.2'`,
    "ssl = on",
    `ssl_cert_file = '${root}/tls.crt'`,
    `ssl_key_file = '${root}/tls.key'`,
  ];
  const server = await StandaloneServer.start(root, { conf });
  const read = (mode: string, ca: string) =>
    readServerTls(new Map(Object.entries({ server_tls_sslmode: mode, server_tls_ca_file: join(root, ca) })), null);
  const probe = async (mode: string, ca: string, address = {}) =>
    probeServer({ host: HOST, port: server.port, ...address }, (await read(mode, ca)).tls, HEAL_MS);
  const log = await server.log();
  for (const mode of ["disable", "prefer", "require"]) expect(await probe(mode, "other.crt")).toBeNull();
  expect(await probe("verify-ca", "ca.crt", { host: "127.0.0.2" })).toBeNull();
  expect(await probe("verify-ca", "other.crt")).toMatch(/SIGNATURE|ISSUER/);
  expect(await probe("verify-full", "ca.crt")).toBeNull();
  expect(await probe("verify-full", "ca.crt", { host: "127.0.0.2" })).toContain("ERR_TLS_CERT_ALTNAME_INVALID");
  expect(await probe("disable", "ca.crt", { port: (await freePorts(1))[0] })).toContain("ECONNREFUSED");
  expect(await server.log()).toBe(log);
  expect((await read("verify-ca", "missing.crt")).findings).toMatchObject([{ code: "tls_files_unreadable" }]);
});

test(
  "the agent reports a primary that refuses only new connections, and keeps its clients",
  NEEDS_PGBOUNCER,
  async () => {
    const pool = await poolerSetup();
    await pool.startAgent();
    const client = await pool.client("postgres");
    await client.query("begin");
    // The connection now looks like one to a former leader.
    await pool.console.query("RECONNECT");
    pool.listeners.get("n1")?.close();
    await expect.poll(pool.problems, { timeout: HEAL_MS }).toEqual(["primary_unreachable"]);
    pool.listeners.get("n1")?.listen(pool.ports.n1, HOST);
    await expect.poll(pool.problems, { timeout: HEAL_MS }).toEqual([]);
    expect(await pool.serverOf(client)).toBe("n1");
  },
);

test("the agent reports that auth_user is refused, until it can look up passwords", NEEDS_PGBOUNCER, async () => {
  const pod = await poolerPod();
  const { postgres } = pod;
  const expectProblem = (code: string, text: string) =>
    expect.poll(problems, { timeout: HEAL_MS }).toMatchObject([{ code, text: expect.stringContaining(text) }]);
  const problems = () =>
    (pod.sidecars.n1.reports.at(-1)?.[0]?.problems ?? []).filter(({ text }) => text.includes('"lookup"'));
  await postgres.query(`create role lookup login password 'new"one'`);
  await postgres.reject("lookup", true);
  const users = join(pod.options.directory, "users");
  await appendFile(users, '"lookup" "old"\n');
  await appendFile(join(pod.options.directory, "pgbouncer.ini"), "auth_user = lookup\n");
  const console = await pod.startPgBouncer();
  pod.lead("n1");
  // No client has named a database yet.
  await expectProblem("auth_query_failed", "pg_hba.conf");
  // Depending on its version, PgBouncer rejects this client or lets it wait.
  pod.client().catch(() => undefined);
  onTestFinished(async () => void (await console.query("KILL postgres")));
  await expectProblem("primary_unreachable", "pg_hba.conf");

  await writeFile(
    join(postgres.dataDir, "pg_hba.conf"),
    "hostssl all lookup all scram-sha-256\nhost all all all trust",
  );
  await postgres.query("select pg_reload_conf()");
  await expectProblem("primary_unreachable", "password authentication failed");
  await writeFile(users, '"lookup" "new""one"\n"pgbouncer" ""\n');
  await expectProblem("primary_unreachable", "permission denied");
  await postgres.query("grant select on pg_shadow, pg_authid to lookup");
  await expect.poll(problems, { timeout: HEAL_MS }).toEqual([]);
});
