import { spawnSync } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { needsPrograms } from "../../deployment/packages/prerequisites.js";
import { cli, errorCode } from "../cli/cli_run.js";

const NODES = `cluster: shop
policy: majority
nodes:
  n1: { host: 10.0.0.1 }
  n2: { host: "fd00::2", postgres: { port: 5433 }, http: { port: 8009 } }
  w: { host: 10.0.0.3, witness: true }
`;
const TLS = "tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }\n";

async function cluster(keys: string) {
  const dir = await mkdtemp(join(tmpdir(), "quorate print's #"));
  onTestFinished(() => rm(dir, { recursive: true }));
  const file = join(dir, "quorate.yaml");
  await writeFile(file, NODES + keys);
  return { dir, file, print: (...args: string[]) => cli(["config", ...args, "-c", file]) };
}

const iniOf = ({ stdout }: { stdout: string }) =>
  Object.fromEntries([...stdout.matchAll(/^(\w+) = (.*)$/gm)].map(([, name, value]) => [name, value]));

test("HAProxy gets the data nodes, and counts that follow the failure detection timeout", async () => {
  const { stdout } = await (await cluster(`${TLS}timings: { detect: 15s }\n`)).print("haproxy");
  const servers = [...stdout.matchAll(/^ +server (\S+) (\S+) .* (\d+)$/gm)].map((match) => match.slice(1));
  expect(servers).toEqual([
    ["n1", "10.0.0.1:5432", "8008"],
    ["n2", "fd00::2:5433", "8009"],
  ]);
  expect(stdout).toMatch(/bind 127\.0\.0\.1:5000\n.*srvtcpka-cnt 15\n/s);
  expect(stdout).not.toMatch(/check-ssl|postgres_read/);
});

test("HAProxy accepts the sections, with HTTPS checks and any path", needsPrograms("haproxy"), async () => {
  const { dir, file, print } = await cluster(`${TLS}http: { https: required }\n`);
  await cli(["tls", "init", "-c", file]);
  const { stdout } = await print(
    "haproxy",
    "--listen",
    "*:5000",
    "--reads",
    "[::1]:5001",
    "--read-check",
    "/replica?a&b",
  );
  expect(stdout.match(/check-ssl.*quorate-tls/g)).toHaveLength(2);
  await writeFile(join(dir, "haproxy.cfg"), stdout);
  expect(spawnSync("haproxy", ["-c", "-f", join(dir, "haproxy.cfg")], { encoding: "utf8" })).toMatchObject({
    status: 0,
  });
});

test("PgBouncer verifies the server with this host's CA, and serves TLS unless it listens on loopback", async () => {
  const { dir, print } = await cluster(`${TLS}timings: { detect: 40s }\n`);
  await mkdir(join(dir, "tls"));
  await writeFile(join(dir, "tls", "ca.crt"), "");
  const local = iniOf(await print("pgbouncer"));
  expect(local).toMatchObject({
    server_tls_sslmode: "verify-full",
    server_tls_ca_file: join(dir, "tls", "ca.crt"),
    tcp_keepcnt: "40",
    query_wait_timeout: "80",
    client_login_timeout: "80",
  });
  expect(local).not.toHaveProperty("client_tls_sslmode");
  expect(iniOf(await print("pgbouncer", "--listen", "*:6433"))).toMatchObject({
    listen_addr: "*",
    listen_port: "6433",
    client_tls_sslmode: "require",
    client_tls_key_file: "/var/lib/quorate-pooler/server.pem",
  });
});

test.for(["insecure: true\n", `${TLS}postgres: { settings: { ssl: off } }\n`])(
  "PgBouncer does not require TLS from a server with %j",
  async (keys) => {
    const run = await (await cluster(keys)).print("pgbouncer");
    expect(run).toMatchObject({ code: 0, stdout: expect.not.stringContaining("_tls_") });
  },
);

test("Prometheus scrapes every node, over HTTPS if they serve it", async () => {
  const { stdout } = await (await cluster(`${TLS}http: { https: optional }\n`)).print("prometheus", "--ca-file", "/ca");
  expect(parse(stdout).scrape_configs).toMatchObject([
    {
      scheme: "https",
      tls_config: { ca_file: "/ca" },
      static_configs: [{ targets: ["10.0.0.1:8008", "[fd00::2]:8009", "10.0.0.3:8008"] }],
    },
  ]);
});

test.for([
  ["postgres: { settings: { ssl_cert_file: /c, ssl_key_file: /k } }", "pgbouncer", "ca_file_required"],
  ["http: { https: required, cert: /c, key: /k }", "haproxy", "ca_file_required"],
  ["", "pgbouncer", "ca_file_required"],
  ["", "haproxy --ca-file /ca", "https_disabled"],
  ["", "haproxy --read-check /replica", "missing_argument"],
  ["", "pgbouncer --sslmode prefer --ca-file /ca", "conflicting_arguments"],
] as const)("with %j, %s fails with %s and prints nothing", async ([keys, args, code]) => {
  const run = await (await cluster(TLS + keys)).print(...args.split(" "));
  expect([errorCode(run), run.stdout]).toEqual([code, ""]);
});
