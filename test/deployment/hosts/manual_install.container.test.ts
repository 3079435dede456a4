/** Follows docs/installation/install.md on systemd containers that have Debian's PostgreSQL and no Node.js. */
import { execSync } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { dockerSkipReason } from "../containers/docker.js";
import { freshClone } from "../containers/fresh_clone.js";
import { needsPrograms } from "../packages/prerequisites.js";
import { Engine, type Host } from "./engine.js";
import { buildImage } from "./images.js";
import { block } from "./manual.js";
import {
  asAdministrator,
  connectApplication,
  countCommands,
  createCluster,
  createClusterByHand,
  expectFailoverDrill,
  expectHealthy,
  expectVerifiedPooler,
  PAGE,
  PREFIX,
  prepare,
  setUpByHand,
} from "./tutorial.js";
import { expectUsualCommands } from "./usual_commands.js";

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

test("the steps up to the backup, with those for PgBouncer, have at most 30 commands", () => {
  expect(countCommands()).toBeLessThanOrEqual(30);
});

const OPTIONS = { timeout: 60 * 60_000, ...needsPrograms("git", "micromamba") };

test("its commands lead to a healthy cluster with TLS, which systemctl controls", OPTIONS, async ({ skip, task }) => {
  const noDocker = await dockerSkipReason();
  skip(noDocker !== null, noDocker ?? "");
  const engine = new Engine(`quorate-manual-${process.pid}`, PREFIX, await buildImage("empty"));
  await engine.createNetwork();
  onTestFinished(() => engine.remove(), 300_000);
  const admin = await engine.boot("admin", `${PREFIX}.10`);
  await buildPackage(admin);
  const hosts = await Promise.all([1, 2, 3].map((i) => engine.boot(`n${i}`, `${PREFIX}.${i}`)));
  // Runs before the hook above, which removes the hosts.
  onTestFinished(async () => {
    if (task.result?.state !== "fail") return;
    for (const host of hosts) process.stderr.write((await host.tryRun("journalctl -u quorate -n 60 --no-pager")).out);
  }, 300_000);
  await prepare(admin, hosts);
  await createCluster(admin, hosts);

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
  expect(await setUpByHand(admin, rebooted)).toMatchObject({ created: [], disabled_service: null, founded: true });
  await rebooted.run("test -f /var/lib/postgresql/15/main/PG_VERSION");

  await connectApplication(admin);
  const application = await engine.boot("app", `${PREFIX}.9`);
  await expectVerifiedPooler(admin, application);
  await expectFailoverDrill(admin, hosts);

  // The remaining checks need a cluster whose settings are in its file, and that has no backups.
  for (const host of [application, ...hosts]) await engine.destroy(host);
  const withPostgres = await buildImage("postgres");
  for (const { id, ip } of hosts) await engine.boot(id, ip, withPostgres);
  await createClusterByHand(admin, hosts);
  await expectUsualCommands(hosts);
});
