/**
 * A pooler as in a Kubernetes pod: the agent's process starts before PgBouncer, which uses TLS on both sides and
 * auth_query. The test publishes the routes in place of the sidecars.
 */
import type { ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, mkdir, rename, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import pg from "pg";
import { onTestFinished } from "vitest";
import { Console } from "../../../../../src/features/pooler/service/console.js";
import { isPostgresReachable } from "../../../../../src/features/pooler/service/server_probe.js";
import { freePorts } from "../../../../../src/local_cluster/free_ports.js";
import { hostsFile } from "../../../../../src/local_cluster/pgbouncer.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import { chownToUser } from "../../../../../src/platform/process/os_user.js";
import { issue, newAuthority } from "../../../../../src/platform/tls/authority.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { fakeSidecar } from "../../../../unit/features/pooler/service/fake_sidecar.js";
import { killChild, prepareBouncer, runBouncer, runPooler } from "../../../harness/pgbouncer.js";
import { StandaloneServer } from "../../../harness/standalone_server.js";
import { waitFor } from "../../../harness/waiting.js";
import { testUser } from "../../../server_harness/instance.js";
import { PGBOUNCER } from "./bouncer.js";

const WAIT_MS = 120_000;

/** Replaces all files of a directory at once, as the kubelet does. */
export async function project(directory: string, files: Readonly<Record<string, string>>): Promise<void> {
  const version = `..${process.hrtime.bigint()}`;
  await mkdir(join(directory, version), { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    await writeFile(join(directory, version, name), text, { mode: 0o600 });
    await chownToUser(testUser, join(directory, version, name));
  }
  await symlink(version, join(directory, "..new"));
  await rename(join(directory, "..new"), join(directory, "..data"));
  for (const name of Object.keys(files))
    if (!existsSync(join(directory, name))) await symlink(join("..data", name), join(directory, name));
}

/** The files of a Secret, from a new CA. */
export async function newCertificate() {
  const [cluster, nowMs] = ["shop", Date.now()];
  const authority = await newAuthority(cluster, nowMs);
  const { cert, key } = await issue(authority, {
    cluster,
    identity: { kind: "pooler" },
    hosts: [HOST],
    days: 1,
    nowMs,
  });
  return { "ca.crt": authority.cert, "tls.crt": cert, "tls.key": key };
}

const bouncerSettings = (tls: string, hba: string) => `admin_users = pgbouncer
auth_type = hba
auth_hba_file = ${hba}
auth_user = postgres
server_connect_timeout = 300
client_login_timeout = 300
query_wait_timeout = 300
client_tls_sslmode = require
client_tls_cert_file = ${tls}/tls.crt
client_tls_key_file = ${tls}/tls.key
server_tls_sslmode = verify-ca
server_tls_ca_file = ${tls}/ca.crt
server_tls_cert_file = ${tls}/tls.crt
server_tls_key_file = ${tls}/tls.key
`;

export async function poolerPod(hold = "5m") {
  const root = await tempDir();
  await chmod(root, 0o755);
  const [serverTls, tls, etc, hba] = [join(root, "server"), join(root, "tls"), join(root, "etc"), join(root, "hba")];
  const first = await newCertificate();
  for (const directory of [serverTls, tls]) await project(directory, first);
  const conf = ["ssl = on", `ssl_cert_file = '${serverTls}/tls.crt'`, `ssl_key_file = '${serverTls}/tls.key'`];
  const postgres = await StandaloneServer.start(root, { conf });
  await postgres.query("create role app login password 'secret'; create table t (n int); grant all on t to app");

  const [port = 0] = await freePorts(1);
  const options = { binary: PGBOUNCER ?? "", directory: join(root, "run"), port, user: testUser };
  // The test process may run as a different user than PgBouncer.
  await writeFile(hba, `local pgbouncer pgbouncer trust\nhostssl all all ${HOST}/32 scram-sha-256\n`);
  await prepareBouncer(options, bouncerSettings(tls, hba));
  await writeFile(join(options.directory, "users"), '"postgres" ""\n"pgbouncer" ""\n');
  await rm(hostsFile(options));

  const sidecars = { n1: await fakeSidecar(), n2: await fakeSidecar(), n3: await fakeSidecar() };
  const configure = (...ids: (keyof typeof sidecars)[]) => {
    const nodes = ids.map(
      (id, i) =>
        `  ${id}: { host: ${HOST}, port: ${sidecars[id].port}, http: { port: ${i + 1} }, data_dir: /${id}, postgres: { port: ${i + 11} } }\n`,
    );
    return project(etc, { "quorate.yaml": `cluster: shop\npolicy: majority\nnodes:\n${nodes.join("")}` });
  };
  await configure("n1", "n3");
  const agent = runPooler(options, join(etc, "quorate.yaml"), ["--hold", hold]);
  let log = "";
  agent.stderr?.on("data", (chunk: Buffer) => {
    log += chunk.toString();
  });
  let bouncer: ChildProcess | null = null;
  onTestFinished(async () => {
    await killChild(agent);
    await killChild(bouncer);
  });
  const until = (what: string, condition: () => boolean | Promise<boolean>) =>
    waitFor(() => `${what}: ${log}`, WAIT_MS, condition);
  await until("the include file", () => existsSync(hostsFile(options)));

  let term = 0n;
  return {
    options,
    agent,
    postgres,
    sidecars,
    configure,
    until,
    count: (mark: string) => log.split(`"mark":"${mark}"`).length - 1,
    async startPgBouncer() {
      bouncer = runBouncer(options);
      await until("PgBouncer to accept connections", () => isPostgresReachable({ host: HOST, port }, WAIT_MS));
      const console = await Console.open(options);
      onTestFinished(() => console.close());
      return console;
    },
    lead(node: keyof typeof sidecars) {
      term += 1n;
      sidecars[node].desk.publish({ state: "serves", term, askedMs: null, port: postgres.port });
    },
    /** Resolves when the agent has reported that its clients are paused. */
    async pause(node: keyof typeof sidecars) {
      const { desk, reports } = sidecars[node];
      const askedMs = Number(term);
      desk.publish({ state: "leaves", term, askedMs, port: postgres.port });
      const answer = () => reports.at(-1)?.[0]?.answer;
      await until("the clients to be paused", () => answer()?.askedMs === askedMs && answer()?.held === true);
    },
    /** Gives PgBouncer a certificate of a new CA, and has it trust both. @returns the new files. */
    async renewCertificate() {
      const next = await newCertificate();
      await project(tls, { ...next, "ca.crt": `${first["ca.crt"]}\n${next["ca.crt"]}` });
      return next;
    },
    async renewServerCertificate(files: typeof first) {
      await project(serverTls, files);
      await postgres.query("select pg_reload_conf()");
    },
    async client(ca = first["ca.crt"]) {
      const ssl = { ca, checkServerIdentity: () => undefined };
      const client = new pg.Client({ host: HOST, port, user: "app", password: "secret", database: "postgres", ssl });
      client.on("error", () => undefined);
      onTestFinished(() => client.end());
      await client.connect();
      return client;
    },
  };
}
