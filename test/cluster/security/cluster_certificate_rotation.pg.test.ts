import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { appendFile, chmod, chown, mkdir, mkdtemp, readFile, rename, symlink, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { basename, join } from "node:path";
import { connect as connectTls } from "node:tls";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import { cli } from "../../unit/cli/cli_run.js";
import { MockApi } from "../../unit/features/kubernetes/mock_api.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";
import { binaries, testUser } from "../server_harness/instance.js";

const HOST = "127.0.0.1";
const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");
const KEYS = ["ca.crt", "tls.crt", "tls.key"] as const;
type Files = Readonly<Record<(typeof KEYS)[number], string>>;

/** Updates a Secret volume as the kubelet does: it writes a new directory and swaps the link `..data`. */
async function project(volume: string, files: Files): Promise<void> {
  await mkdir(volume, { recursive: true });
  const version = await mkdtemp(join(volume, "..version"));
  await chmod(version, 0o755);
  for (const key of KEYS) {
    await writeFile(join(version, key), files[key], { mode: testUser.drop ? 0o440 : 0o400 });
    if (testUser.drop) await chown(join(version, key), 0, testUser.gid);
  }
  await symlink(basename(version), join(volume, "..data_tmp"));
  await rename(join(volume, "..data_tmp"), join(volume, "..data"));
  for (const key of KEYS) if (!existsSync(join(volume, key))) await symlink(join("..data", key), join(volume, key));
}

/** Returns the serial number of the certificate that PostgreSQL presents. */
async function servedSerial(port: number, ca: string): Promise<string> {
  const socket = connect(port, HOST);
  try {
    socket.write(SSL_REQUEST);
    expect(String((await once(socket, "data"))[0])).toBe("S");
    const secured = connectTls({ socket, ca, servername: "pg-rw.ns.svc" });
    await once(secured, "secureConnect");
    return secured.getPeerCertificate().serialNumber;
  } finally {
    socket.destroy();
  }
}

/** Starts a cluster whose sidecars and servers all use one Secret of `quorate kubernetes secrets`. */
async function startWithSecret(cluster: TestCluster) {
  const mock = await MockApi.start();
  const renew = async (): Promise<Files> => {
    const options = ["--cluster", cluster.plan.cluster, "--certificate", "pg-tls=nodes,pg-rw.ns.svc", "--renew"];
    expect((await cli(["kubernetes", "secrets", ...options], [], mock.env)).code).toBe(0);
    const read = (key: string) => Buffer.from(mock.get("secrets", "pg-tls")?.data?.[key] ?? "", "base64").toString();
    return { "ca.crt": read("ca.crt"), "tls.crt": read("tls.crt"), "tls.key": read("tls.key") };
  };
  const volume = join(cluster.home.dir, "secret");
  const [ca, cert, key] = [join(volume, "ca.crt"), join(volume, "tls.crt"), join(volume, "tls.key")];
  const first = await renew();
  await project(volume, first);
  await cluster.configure({ ssl: "on", ssl_cert_file: cert, ssl_key_file: key });
  await appendFile(cluster.home.config, `\ntls: ${JSON.stringify({ ca, cert, key })}\n`);
  cluster.startAll();
  return { volume, first, renew };
}

test("nodes share one certificate, and every server presents its replacement without a restart", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { tls: false }));
  const { volume, first, renew } = await startWithSecret(cluster);
  const run = (...args: string[]) => quorate([...args, "-c", cluster.home.config]);
  const untilStatus = (exitCode: number) =>
    waitForValue(`status to exit with code ${exitCode}`, HEAL_MS, async () => {
      const { code, stdout } = await run("status", "-o", "json");
      if (code !== exitCode) return null;
      const { term, nodes } = statusShape.parse(JSON.parse(stdout));
      return { term, postmasters: nodes.map(({ postmaster_pid }) => postmaster_pid) };
    });
  const untilServed = async (files: Files) => {
    const { serialNumber } = new X509Certificate(files["tls.crt"]);
    for (const { id, pgPort } of cluster.plan.nodes) {
      const isServed = async () => (await servedSerial(pgPort, files["ca.crt"])) === serialNumber;
      await waitFor(`${id} to present the certificate`, HEAL_MS, isServed);
    }
  };
  const before = await untilStatus(0);
  await untilServed(first);

  const second = await renew();
  await project(volume, second);
  await untilServed(second);

  // A mismatched key changes nothing. The copies for the next start are those of the renewed certificate.
  const third = await renew();
  await project(volume, { ...third, "tls.key": first["tls.key"] });
  const hasRejected = (id: string) => cluster.log(id).some(({ data }) => data.err === "setting_refused");
  await waitFor("all nodes to reject the key", HEAL_MS, () => cluster.ids.every(hasRejected));
  await untilServed(second);
  expect(cluster.logEvents("n3", "postgres_tls_reloaded")).toHaveLength(1);
  for (const { dataDir } of cluster.plan.nodes)
    expect(await readFile(join(dataDir, "state/postgres/tls/ssl_cert_file"), "utf8")).toBe(second["tls.crt"]);

  // After a manual reload, this server uses the copies, and must return to the configured files.
  await cluster.queryValue("n1", "select pg_reload_conf()");
  const usesCopies = async () => (await cluster.queryValue("n1", "show ssl_cert_file")) !== join(volume, "tls.crt");
  await waitFor("n1 to use the copies", HEAL_MS, usesCopies);
  await project(volume, third);
  await untilServed(third);

  // The files change while the sidecar of n2 restarts.
  await cluster.stopSidecar("n2");
  const fourth = await renew();
  await project(volume, fourth);
  cluster.start("n2");
  await untilServed(fourth);

  expect(await untilStatus(0)).toEqual(before);
  // Rejected files are checked repeatedly. If they are replaced during a check, the next check reloads once more.
  expect(cluster.logEvents("n3", "postgres_tls_reloaded").length).toBeOneOf([3, 4]);
  expect((await run("pause")).code).toBe(0);

  const psql = join(binaries.binDir, "psql");
  context.skip(!existsSync(psql), "psql is not installed, so sslmode=verify-full was not tested");
  const common = `hostaddr=${HOST} port=${cluster.node("n1").pgPort} user=postgres sslmode=verify-full`;
  const connectTo = (host: string) =>
    promisify(execFile)(psql, ["-XAtc", "select 1", `host=${host} ${common} sslrootcert=${join(volume, "ca.crt")}`]);
  expect((await connectTo("pg-rw.ns.svc")).stdout).toBe("1\n");
  await expect(connectTo("other.ns.svc")).rejects.toThrow("other.ns.svc");
});
