import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { probeServer } from "../../../src/features/pooler/service/server_probe.js";
import { readServerTls } from "../../../src/features/pooler/service/tls_files.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../pg/cluster/cluster.js";
import { StandaloneServer } from "../../pg/cluster/standalone_server.js";
import { tempDir } from "../../temp_dir.js";
import { NEEDS_PGBOUNCER } from "./harness/bouncer.js";
import { newCertificate, project } from "./harness/pooler_pod.js";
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
