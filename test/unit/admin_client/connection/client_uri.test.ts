import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { socketUri } from "../../../../src/admin_client/connection/client_uri.js";
import type { PsqlRun } from "../../../../src/admin_client/connection/psql_process.js";
import { createPsqlRunner } from "../../../../src/admin_client/connection/psql_process.js";
import { registerPsql } from "../../../../src/commands/psql.js";
import { registerStatus } from "../../../../src/commands/status.js";
import { registerUri } from "../../../../src/commands/uri.js";
import type { NodeConfig } from "../../../../src/config/cluster_config.js";
import { uriShape } from "../../../../src/json_output/inspection_schemas.js";
import { prepareLocalLogin } from "../../../../src/sidecar/node/local_login.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf } from "../../cli/statuses.js";

const HOSTS = "10.0.0.1:5432,10.0.0.2:5432";
const URI = `postgresql://postgres@${HOSTS}/postgres?target_session_attrs=read-write`;

async function serveStatus(uri: string | null = URI) {
  const cluster = await servedCluster();
  await cluster.serve("n1", { snapshot: () => JSON.stringify(statusOf({ uri })) });
  return cluster.file;
}

const uri = (...args: string[]) => cli(["uri", ...args], [registerUri]);

test("quorate uri prints the URI of the members, with options for role, database and standbys", async () => {
  const file = await serveStatus();
  expect(await uri("-c", file)).toMatchObject({ code: 0, stdout: `${URI}\n` });
  const { stdout } = await uri("-c", file, "-U", "shop app", "-d", "a/b", "--prefer-standby");
  expect(stdout).toBe(`postgresql://shop%20app@${HOSTS}/a%2Fb?target_session_attrs=prefer-standby\n`);
  expect(uriShape.parse(JSON.parse((await uri("-c", file, "-o", "json")).stdout)).uri).toBe(URI);
});

test("quorate uri reports why no URI is available", async () => {
  const { file, portOf } = await servedCluster();
  const unreachable = await uri("-c", file);
  expect(unreachable).toMatchObject({ code: 3, stdout: "" });
  expect(errorCode(unreachable)).toBe("no_sidecar_answered");
  expect(unreachable.stderr).toContain(`127.0.0.1:${portOf("n1")}`);
  const early = await uri("-c", await serveStatus(null));
  expect(early).toMatchObject({ code: 1, stdout: "" });
  expect(errorCode(early)).toBe("not_bootstrapped");
});

async function psql(args: readonly string[], code: number | null = 0) {
  const runs: PsqlRun[] = [];
  const run = async (psqlRun: PsqlRun) => {
    runs.push(psqlRun);
    return code;
  };
  return { ...(await cli(["psql", ...args], [registerPsql(prepareLocalLogin, run)])), run: runs[0] };
}

test("quorate psql passes on the arguments after -- and exits with the code of psql", async () => {
  const file = await serveStatus();
  const query = await psql(["-c", file, "shop", "--", "-c", "select 1"], 3);
  expect(query.code).toBe(3);
  const address = URI.replace("/postgres?", "/shop?");
  expect(query.run).toMatchObject({ args: ["-c", "select 1"], uri: address, password: null });
  expect((await psql(["-c", file, "--", "-x"])).run).toMatchObject({ args: ["-x"], uri: URI });
});

test("quorate psql --node contacts no sidecar and uses the locally stored password", async () => {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  const nodes = `{ n1: { host: 10.0.0.1, data_dir: ${dir}/n1 }, n2: { host: "fd00::2", data_dir: ${dir}/n2 } }`;
  await writeFile(file, `cluster: shop\nnodes: ${nodes}\npolicy: majority\ninsecure: true\n`);
  await mkdir(join(dir, "n1/state"), { recursive: true });
  await writeFile(join(dir, "n1/state/credentials.json"), JSON.stringify({ superuserPassword: "sesame" }));
  const { run } = await psql(["-c", file, "--node", "n2"]);
  expect(run).toMatchObject({
    args: [],
    uri: "postgresql://postgres@[fd00::2]:5432/postgres",
    password: "sesame",
  });
  expect((await psql(["-c", file, "--node", "n2", "-U", "app"])).run?.password).toBeNull();
});

test("quorate psql refuses to connect to a witness", async () => {
  const file = join(await tempDir(), "quorate.yaml");
  const nodes = "{ n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3, witness: true } }";
  await writeFile(file, `cluster: shop\nnodes: ${nodes}\npolicy: majority\ninsecure: true\n`);
  const { code, stderr, run } = await psql(["-c", file, "--node", "n3"]);
  expect([code, run]).toEqual([1, undefined]);
  expect(errorCode({ stderr })).toBe("node_is_witness");
});

test("quorate psql uses the socket of a local leader, or of --node if the password is unknown", async () => {
  const { file, serve } = await servedCluster();
  const status = (established: boolean) => JSON.stringify(statusOf({ uri: URI, established }));
  let isEstablished = true;
  await serve("n1", { snapshot: () => status(isEstablished) });
  const address = async (...args: string[]) => (await psql(["-c", file, ...args])).run?.uri;
  // The socket is not visible, as for an unprivileged user.
  expect(await address()).toBe(URI);
  const socket = join(dirname(file), "n1/state/socket");
  await mkdir(socket, { recursive: true });
  await writeFile(join(socket, ".s.PGSQL.50"), "");
  const socketAddress = `postgresql://postgres@/shop?host=${encodeURIComponent(socket)}&port=50`;
  expect(await address("shop")).toBe(socketAddress);
  expect(await address("--node", "n1", "-d", "shop")).toBe(socketAddress);
  expect(await address("--node", "n2")).toBe("postgresql://postgres@127.0.0.1:51/postgres");
  expect(await address("-U", "app")).toBe(URI.replace("postgres@", "app@"));
  // Restoring a dump may change the stored password and then reconnect.
  await writeFile(join(socket, "../credentials.json"), JSON.stringify({ superuserPassword: "sesame" }));
  const first = URI.replace("@", `@${encodeURIComponent(socket)}:50,`);
  expect(await address()).toBe(first);
  expect(await address("--node", "n1")).toBe("postgresql://postgres@127.0.0.1:50/postgres");
  isEstablished = false;
  expect(await address()).toBe(URI);
});

test.each([["--restored"], ["--prefer-standby"], ["-U", "app"], ["--", "-U", "app"]])(
  "quorate psql --local refuses %s",
  async (...args) => {
    const refused = await psql(["-c", await serveStatus(), "--local", ...args]);
    expect([refused.code, errorCode(refused), refused.run]).toEqual([64, "conflicting_arguments", undefined]);
  },
);

test("a socket path that is too long for psql is not used", async () => {
  const node = async (data_dir: string) => {
    await mkdir(join(data_dir, "state/socket"), { recursive: true });
    await writeFile(join(data_dir, "state/socket/.s.PGSQL.50"), "");
    return { data_dir, postgres: { port: 50, superuser: { user: "postgres" } } } as NodeConfig;
  };
  const rootDir = await tempDir();
  expect(await socketUri(await node(join(rootDir, "n1")), { database: "shop" })).toContain("state%2Fsocket");
  expect(await socketUri(await node(join(rootDir, "long".repeat(20))), { database: "shop" })).toBeNull();
});

test("quorate psql reports a query passed to -c, and a missing psql binary", async () => {
  const query = await psql(["-c", "select 1"]);
  expect(query.code).toBe(64);
  expect(errorCode(query)).toBe("file_not_found");
  expect(query.stderr).toContain("quorate psql -- -c ");
  const missing = await psql(["-c", await serveStatus()], null);
  expect(missing.code).toBe(1);
  expect(errorCode(missing)).toBe("psql_not_installed");
});

test("the user's PGPASSWORD takes precedence, and a missing psql yields no exit code", async () => {
  const dir = await tempDir();
  const script = `#!/bin/sh
[ "$1" = --version ] && echo "psql (PostgreSQL) 16.1" && exit
test "$PGPASSWORD-$PGREQUIREAUTH-$*" = "$WANTED" && exit 3`;
  await writeFile(join(dir, "psql"), script, { mode: 0o755 });
  const run = { args: ["-x"], uri: URI, password: "ours", binDirs: [dir] };
  expect(await createPsqlRunner({ PGPASSWORD: "mine", WANTED: `mine---x --dbname ${URI}` })(run)).toBe(3);
  expect(await createPsqlRunner({ WANTED: `ours-scram-sha-256,none--x --dbname ${URI}` })(run)).toBe(3);
  expect(await createPsqlRunner({ WANTED: `---x --dbname ${URI}` })({ ...run, password: null })).toBe(3);
  expect(await createPsqlRunner({})({ ...run, binDirs: [] })).toBeNull();
  const first = { ...run, uri: URI.replace("@", "@%2Fdata%2Fsocket:5432,") };
  expect(await createPsqlRunner({ WANTED: `ours-scram-sha-256,none--x --dbname ${first.uri}` })(first)).toBe(3);
  // The socket does not request a password, so it is not used with the user's own password.
  expect(await createPsqlRunner({ PGPASSWORD: "mine", WANTED: `mine---x --dbname ${URI}` })(first)).toBe(3);
});

test("list is an alias of status", async () => {
  const { file } = await servedCluster();
  expect(await cli(["list", "-c", file], [registerStatus])).toEqual(
    await cli(["status", "-c", file], [registerStatus]),
  );
});
