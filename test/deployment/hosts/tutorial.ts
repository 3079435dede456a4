/** The steps of docs/installation/install.md and docs/connecting/pgbouncer.md, with the commands on those pages. */
import { expect, vi } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { type Host, SHARED_DIR } from "./engine.js";
import { block, blocks, commandsOf } from "./manual.js";

export const PAGE = "docs/installation/install.md";
export const PREFIX = process.env.QUORATE_TEST_MANUAL_NET ?? "10.213.9";
const POOLER_PAGE = "docs/connecting/pgbouncer.md";
const HEALTHY = { timeout: 300_000, interval: 3000 };

const STEPS = [
  "1. Get the package",
  "2. Write the configuration",
  "3. Set up each host",
  "4. Verify the cluster",
  "5. Tune PostgreSQL",
  "6. Create the database",
  "7. Give the application one address",
  "8. Test the backup",
];

/** Replaces the page's addresses and shared file system. */
const adapt = (text: string) => text.replaceAll("10.0.0.", `${PREFIX}.`).replaceAll("/backup/", `${SHARED_DIR}/`);
const step = (number: number) => adapt(blocks(PAGE, STEPS[number - 1] ?? "", "sh").join(""));

export function countCommands(): number {
  const text = [...STEPS.flatMap((heading) => blocks(PAGE, heading, "sh")), ...blocks(POOLER_PAGE, "Setup", "sh")].join(
    "",
  );
  expect(text).not.toMatch(/&&|\bfor\b/);
  // A here-document is input.
  return commandsOf(text.replaceAll(/^SELECT.*\nSQL\n/gm, "")).length;
}

/** @param input what the administrator types. */
export async function asAdministrator(admin: Host, script: string, input = "\n"): Promise<string> {
  await admin.write("/home/deploy/step.sh", script);
  await admin.write("/home/deploy/input", input);
  return admin.run("runuser -l deploy -c 'cd shop && bash -eo pipefail ~/step.sh <~/input'");
}

async function authorize(admin: Host, host: Host): Promise<void> {
  await host.run("install -d -m 700 /root/.ssh");
  await host.write("/root/.ssh/authorized_keys", await admin.run("cat ~deploy/.ssh/id_ed25519.pub"));
}

/** Provides what the page assumes: SSH access to the hosts. */
export async function prepare(admin: Host, hosts: readonly Host[]): Promise<void> {
  await asAdministrator(
    admin,
    'ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519 && echo "StrictHostKeyChecking accept-new" >~/.ssh/config',
  );
  await admin.run("chmod 600 ~deploy/.ssh/config");
  for (const host of hosts) await authorize(admin, host);
}

// Follows features/installation/text.ts: deploy
/** Steps 2 to 4. */
export async function createCluster(admin: Host, hosts: readonly Host[]): Promise<void> {
  const first = hosts[0] ?? expect.unreachable();
  // The page allows this option. With the default, a busy test machine causes one election after another.
  await asAdministrator(admin, step(2).replace("--cluster", "--detect 15s --cluster"));
  await expect(asAdministrator(admin, step(3).replace("--disable-postgresql", ""))).rejects.toThrow(/postgres_running/);
  expect(await first.run("ls /root")).toBe("");
  await expectPostgresIsProtected(admin, first);
  await asAdministrator(admin, step(3) + step(4));
  for (const host of hosts) {
    expect((await host.tryRun("command -v node nodejs cc gcc make")).out).toBe("");
    expect(await host.run("ls /root")).toBe("");
  }
  await expectHealthy(admin);
}

/** Another cluster, without backups, on hosts that have PostgreSQL. */
export async function createClusterByHand(admin: Host, hosts: readonly Host[]): Promise<void> {
  const init = step(2).replace(/--backup \S+/, "--detect 15s");
  await asAdministrator(admin, `rm -r quorate.yaml quorate-tls bundles ~/.ssh/known_hosts\n${init}`);
  for (const host of hosts) {
    await authorize(admin, host);
    await setUpByHand(admin, host);
  }
  await expectHealthy(admin);
}

const copyBundle = (admin: Host, { id, ip }: Host) =>
  asAdministrator(admin, `scp -r quorate_*.deb bundles/${id} root@${ip}:`);

/** @returns the result of `quorate setup`. */
export async function setUpByHand(admin: Host, host: Host): Promise<unknown> {
  await copyBundle(admin, host);
  const script = block(PAGE, "Without SSH access as root", "sh").replaceAll(/\bn1\b/g, host.id);
  await host.run(`set -e; cd /root; ${script.replace(/^quorate setup.*/m, "$& --json >/tmp/setup.json")}`);
  return JSON.parse(await host.run("cat /tmp/setup.json"));
}

/** Debian's cluster is stopped only on request, and never once it has a table. */
async function expectPostgresIsProtected(admin: Host, host: Host): Promise<void> {
  await copyBundle(admin, host);
  const refusal = async (options: string) => {
    const { code, out } = await host.tryRun(`cd /root && quorate setup ${host.id} ${options}`);
    return [code, errorCode({ stderr: out })];
  };
  const sql = (statement: string) => host.run(`runuser -u postgres -- psql -Xqc '${statement}'`);
  expect(await refusal("")).toEqual([4, "postgres_running"]);
  await sql("create table precious ()");
  expect(await refusal("--disable-postgresql")).toEqual([4, "postgres_has_data"]);
  await sql("drop table precious");
  expect(await host.run("ls -A /etc/quorate; rm -r /root/*")).toBe("");
}

export async function expectHealthy(admin: Host): Promise<void> {
  // The command fails unless the cluster is healthy.
  const status = () => asAdministrator(admin, "quorate status -o json");
  const { nodes, warnings } = statusShape.parse(JSON.parse(await vi.waitFor(status, HEALTHY)));
  expect(nodes.map(({ role }) => role).sort()).toEqual(["follower", "follower", "leader"]);
  expect(warnings).toEqual([]);
  const guards = async () => statusShape.parse(JSON.parse(await status())).nodes.map((node) => node.commit_guard);
  await expect.poll(guards, HEALTHY).toEqual([true, true, true]);
}

/** Steps 5 to 8. */
export async function connectApplication(admin: Host): Promise<void> {
  await asAdministrator(admin, step(5).replace("--restart", "--restart --yes"));
  await asAdministrator(admin, step(6), "PASSWORD\nPASSWORD\n");
  const otherCa = 'psql "$URI&sslrootcert=/etc/ssl/certs/ca-certificates.crt" -c "" 2>&1 || true';
  expect(await asAdministrator(admin, `${step(7)}${otherCa}`)).toMatch(/CREATE TABLE.*certificate verify failed/s);
  const lastBackup = async () => JSON.parse(await asAdministrator(admin, "quorate status --json || true")).backup?.last;
  await expect.poll(lastBackup, HEALTHY).toBeTruthy();
  await asAdministrator(admin, step(8));
}

/** The setup of PgBouncer, and then that for clients on other hosts. */
export async function expectVerifiedPooler(admin: Host, host: Host): Promise<void> {
  await authorize(admin, host);
  const [copy = "", install = "", users = "", start = ""] = blocks(POOLER_PAGE, "Setup", "sh").map(adapt);
  const asRoot = (script: string) => host.run(`set -e; cd /root; ${script}`);
  await asAdministrator(admin, copy);
  await asRoot(install);
  await asAdministrator(admin, users);
  await asRoot(start);
  await asRoot("apt-get install -y -qq --no-install-recommends postgresql-client");
  await asAdministrator(admin, "quorate password --rotate");
  const query = "-Atc 'select ssl from pg_stat_ssl where pid = pg_backend_pid()'";
  const uri = (address: string) => `"$(quorate uri --driver libpq -d shop -U shop --pgbouncer ${address}:6432)"`;
  expect(await asRoot(`PGPASSWORD=PASSWORD psql ${uri("127.0.0.1")} ${query}`)).toBe("t\n");

  const [issue = "", serve = ""] = blocks(POOLER_PAGE, "Clients on other hosts", "sh").map(adapt);
  await asAdministrator(admin, issue);
  await asRoot(serve);
  const remote = await asAdministrator(admin, `PGPASSWORD=PASSWORD psql ${uri(host.ip)} -c '\\conninfo' ${query}`);
  expect(remote).toMatch(/SSL connection.*\nt\n$/s);
  const poolers = async () => JSON.parse(await asAdministrator(admin, "quorate status --json")).poolers;
  await expect.poll(poolers, HEALTHY).toEqual([{ name: host.id }]);
}

export async function expectFailoverDrill(admin: Host, hosts: readonly Host[]): Promise<void> {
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
