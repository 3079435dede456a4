/** Follows docs/installation/install.md on systemd containers that have Debian's PostgreSQL and no Node.js. */
import { execSync } from "node:child_process";
import { expect, onTestFinished, test, vi } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { dockerSkipReason } from "../containers/docker.js";
import { freshClone } from "../containers/fresh_clone.js";
import { needsPrograms } from "../packages/prerequisites.js";
import { Engine, type Host } from "./engine.js";
import { buildImage } from "./images.js";
import { block, blocks, commands, commandsOf } from "./manual.js";
import { expectUsualCommands } from "./usual_commands.js";

const PAGE = "docs/installation/install.md";
const PREFIX = process.env.QUORATE_TEST_MANUAL_NET ?? "10.213.9";
const COMMANDS_PER_HOST = 3;
const HEALTHY = { timeout: 300_000, interval: 3000 };

const [copyBlock = "", hostBlock = ""] = blocks(PAGE, "3. Set up each host", "sh");
const [copyCommands, hostCommands] = [commandsOf(copyBlock), commandsOf(hostBlock)];

/** Replaces the page's addresses, and its example node with this host. */
function adapt(command: string, host?: Host): string {
  const local = command.replaceAll("10.0.0.", `${PREFIX}.`);
  return host === undefined ? local : local.replaceAll(`${PREFIX}.1`, host.ip).replaceAll(/\bn1\b/g, host.id);
}

const asRoot = (host: Host, command: string) => host.run(`cd /root && ${adapt(command, host)}`);
const asAdministrator = (admin: Host, command: string) => admin.run(`runuser -l deploy -c 'cd shop && ${command}'`);

/** Runs step 1 on a machine that has only a clone and micromamba. */
async function buildPackage(admin: Host): Promise<void> {
  await admin.upload((await freshClone()).dir, "/home/deploy/");
  await admin.upload(execSync('realpath "$(command -v micromamba)"', { encoding: "utf8" }).trim(), "/usr/local/bin/");
  await admin.run("chown -R deploy: /home/deploy/quorate");
  // Behind a proxy, the downloads need this machine's certificate authorities.
  const authorities = process.env.SSL_CERT_FILE;
  if (authorities !== undefined) {
    await admin.upload(authorities, "/etc/ca.crt");
    await admin.write("/etc/profile.d/ca.sh", "export NODE_EXTRA_CA_CERTS=/etc/ca.crt MAMBA_SSL_VERIFY=/etc/ca.crt");
  }
  await admin.write("/home/deploy/build.sh", block(PAGE, "1. Get the package", "sh"));
  await admin.run("runuser -l deploy -c 'cd quorate && bash -e ~/build.sh'");
}

/** Provides what the page assumes: SSH access to the hosts. */
async function prepare(admin: Host, hosts: readonly Host[]): Promise<void> {
  const key = await asAdministrator(
    admin,
    'ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519 >/dev/null && cat ~/.ssh/id_ed25519.pub && ' +
      'echo "StrictHostKeyChecking accept-new" >~/.ssh/config && chmod 600 ~/.ssh/config',
  );
  for (const host of hosts) {
    await host.run("install -d -m 700 /root/.ssh");
    await host.write("/root/.ssh/authorized_keys", key);
    await host.run(`set -e; ${block(PAGE, "Before you begin", "sh")}`);
    expect((await host.tryRun("command -v node nodejs cc gcc make")).out).toBe("");
    await host.run("systemctl is-active postgresql@15-main");
  }
}

/** Debian's cluster is stopped only on request, and never once it has a table. */
async function expectPostgresIsProtected(host: Host): Promise<void> {
  const refusal = async (options: string) => {
    const { code, out } = await host.tryRun(`cd /root && quorate setup ${host.id} ${options}`);
    return [code, errorCode({ stderr: out })];
  };
  const sql = (statement: string) => host.run(`runuser -u postgres -- psql -Xqc '${statement}'`);
  expect(await refusal("")).toEqual([4, "postgres_running"]);
  await sql("create table precious ()");
  expect(await refusal("--disable-postgresql")).toEqual([4, "postgres_has_data"]);
  await sql("drop table precious");
  expect(await host.run("ls -A /etc/quorate")).toBe("");
}

async function expectHealthy(admin: Host): Promise<void> {
  // The command fails unless the cluster is healthy.
  const status = () => asAdministrator(admin, "quorate status -o json");
  const { nodes, warnings } = statusShape.parse(JSON.parse(await vi.waitFor(status, HEALTHY)));
  expect(nodes.map(({ role }) => role).sort()).toEqual(["follower", "follower", "leader"]);
  expect(warnings).toEqual([]);
  const guards = async () => statusShape.parse(JSON.parse(await status())).nodes.map((node) => node.commit_guard);
  await expect.poll(guards, HEALTHY).toEqual([true, true, true]);
}

async function expectVerifiedProxy(admin: Host, node: Host): Promise<void> {
  const step = "7. Give the application one address";
  await node.run(
    `quorate psql -- -c "create role shop login password 'PASSWORD'" -c 'create database shop owner shop'`,
  );
  await admin.run("apt-get install -y -qq --no-install-recommends haproxy postgresql-client");
  await admin.write("/root/haproxy.cfg", await asAdministrator(admin, "quorate config haproxy"));
  await admin.run("cat /root/haproxy.cfg >>/etc/haproxy/haproxy.cfg && systemctl restart haproxy");
  await admin.write("/home/deploy/shop/connect.sh", blocks(PAGE, step, "sh").join(""));
  await asAdministrator(admin, "bash -e connect.sh");
  await expect(
    asAdministrator(admin, "sed s,quorate-tls/ca.crt,/etc/ssl/certs/ca-certificates.crt, connect.sh | bash -e"),
  ).rejects.toThrow(/certificate verify failed/);
}

async function expectFailoverDrill(admin: Host, hosts: readonly Host[]): Promise<void> {
  const leader = async () => {
    const { nodes } = statusShape.parse(JSON.parse(await asAdministrator(admin, "quorate status -o json || true")));
    const id = nodes.find(({ role }) => role === "leader")?.id;
    return hosts.find((host) => host.id === id) ?? expect.unreachable("no leader");
  };
  const former = await leader();
  await former.run(blocks(PAGE, "10. Test a failover", "sh")[1] ?? expect.unreachable());
  await expect.poll(async () => (await leader()).id, HEALTHY).not.toBe(former.id);
  await former.run("systemctl stop drill");
  await expectHealthy(admin);
}

test("the page has three commands per host, the copy included, and none is a list of commands", () => {
  expect([...copyCommands, ...hostCommands]).toHaveLength(COMMANDS_PER_HOST);
  for (const command of [...copyCommands, ...hostCommands]) expect(command).not.toMatch(/[;&|`(]/);
});

const OPTIONS = { timeout: 60 * 60_000, ...needsPrograms("git", "micromamba") };

test("its commands lead to a healthy cluster with TLS, which systemctl controls", OPTIONS, async ({ skip, task }) => {
  const noDocker = await dockerSkipReason();
  skip(noDocker !== null, noDocker ?? "");
  const engine = new Engine(`quorate-manual-${process.pid}`, PREFIX, await buildImage("postgres"));
  await engine.createNetwork();
  onTestFinished(() => engine.remove(), 300_000);
  const admin = await engine.boot("admin", `${PREFIX}.9`, await buildImage("empty"));
  await buildPackage(admin);
  const hosts = await Promise.all([1, 2, 3].map((i) => engine.boot(`n${i}`, `${PREFIX}.${i}`)));
  // Runs before the hook above, which removes the hosts.
  onTestFinished(async () => {
    if (task.result?.state !== "fail") return;
    for (const host of hosts) process.stderr.write((await host.tryRun("journalctl -u quorate -n 60 --no-pager")).out);
  }, 300_000);
  await prepare(admin, hosts);

  for (const command of commands(PAGE, "2. Write the configuration")) await asAdministrator(admin, adapt(command));
  // The edit that the page allows here. With the default, a busy test machine causes one election after another.
  await asAdministrator(admin, 'echo "timings: { detect: 15s }" >>quorate.yaml');
  await Promise.all(
    hosts.map(async (host) => {
      for (const command of copyCommands) await asAdministrator(admin, adapt(command, host));
      for (const command of hostCommands) {
        if (command.startsWith("quorate setup") && host.id === "n1") await expectPostgresIsProtected(host);
        await asRoot(host, command);
      }
    }),
  );
  await expectHealthy(admin);
  for (const command of commands(PAGE, "4. Verify the cluster")) await asAdministrator(admin, adapt(command));

  const config = await asAdministrator(admin, "cat quorate.yaml");
  for (const host of hosts) {
    expect(await host.run("cat /etc/quorate/quorate.yaml")).toBe(config);
    expect(JSON.parse(await host.run("quorate config check -o json"))).toMatchObject({ insecure: false });
    await host.run(`test -f /etc/quorate/bootstrapped/shop.${host.id}`);
    expect(await host.run("stat -c '%U %a' /etc/quorate/tls/tls.key")).toBe("root 600\n");
    const handshake = await admin.tryRun(
      `openssl s_client -brief -alpn h2 -CAfile ~deploy/shop/quorate-tls/ca.crt -connect ${host.ip}:7432 </dev/null`,
    );
    expect(handshake.out).toContain("Verification: OK");
  }

  // After a reboot the service starts and Debian's cluster does not, and the setup command then changes nothing.
  const rebooted = hosts[2] ?? expect.unreachable();
  await rebooted.shutDown();
  await rebooted.powerOn();
  await expectHealthy(admin);
  const repeated = await asRoot(rebooted, `${hostCommands.at(-1)} -o json`);
  expect(JSON.parse(repeated)).toMatchObject({ created: [], disabled_service: null, founded: true });
  await rebooted.run("test -f /var/lib/postgresql/15/main/PG_VERSION");

  await expectVerifiedProxy(admin, rebooted);
  await expectFailoverDrill(admin, hosts);
  await expectUsualCommands(hosts);
});
