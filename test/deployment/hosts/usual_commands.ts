/** systemctl and Debian's tools, on the cluster of docs/installation/install.md. */
import { expect, vi } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import { shutdownCause } from "../../../src/sidecar/node/shutdown.js";
import type { Host } from "./engine.js";
import { blocks } from "./manual.js";

const HEALTHY = { timeout: 180_000, interval: 2000 };
const CONFIG = "/etc/quorate/quorate.yaml";

const pgdata = ({ id }: Host) => `/var/lib/quorate/shop/${id}/pgdata`;
const postmaster = (host: Host) => host.run(`head -1 ${pgdata(host)}/postmaster.pid`);
const sql = async (host: Host, text: string) => (await host.run(`quorate psql -- -Atqc '${text}'`)).trim();

async function healthy(hosts: readonly Host[]) {
  const first = hosts[0] ?? expect.unreachable();
  const status = statusShape.parse(JSON.parse(await vi.waitFor(() => first.run("quorate status -o json"), HEALTHY)));
  const leader = hosts.find(({ id }) => id === status.leader) ?? expect.unreachable();
  return { term: status.term, leader, followers: hosts.filter((host) => host !== leader) };
}

async function expectStopped(host: Host, state: string): Promise<void> {
  expect.soft((await host.tryRun("pgrep -x postgres")).out).toBe("");
  expect
    .soft(await host.run(`/usr/lib/postgresql/15/bin/pg_controldata ${pgdata(host)}`))
    .toMatch(new RegExp(`state: +${state}$`, "m"));
  expect.soft(await host.run("systemctl show -P Result quorate")).toBe("success\n");
}

async function expectPostgresKeepsRunning(hosts: readonly Host[]): Promise<void> {
  const { leader, term } = await healthy(hosts);
  const pid = await postmaster(leader);
  const reloadWith = (value: string) =>
    leader.tryRun(
      `sed 's/# settings:.*/settings: { work_mem: ${value} }/' /root/original.yaml >${CONFIG}; systemctl reload quorate`,
    );
  await leader.run(`cp ${CONFIG} /root/original.yaml`);
  expect(await reloadWith("much")).toMatchObject({ code: 1 });
  expect(await reloadWith("9MB")).toMatchObject({ code: 0 });
  expect(await sql(leader, "show work_mem")).toBe("9MB");
  await leader.run(
    `cat /root/original.yaml >${CONFIG}; dpkg --install /root/quorate_*.deb && systemctl restart quorate`,
  );
  // These address Debian's own cluster, which the setup has masked.
  for (const action of ["start", "restart", "reload", "stop", "promote"])
    expect.soft((await leader.tryRun(`pg_ctlcluster 15 main ${action}`)).code, action).not.toBe(0);
  await leader.run("systemctl restart postgresql");
  expect((await healthy(hosts)).term).toBe(term);
  expect(await postmaster(leader)).toBe(pid);
}

/** The next leader accepts writes as soon as `stop` returns, long before a failure would be detected. */
async function expectSwitchover(hosts: readonly Host[], stop: (leader: Host) => Promise<unknown>): Promise<Host> {
  const { leader, followers } = await healthy(hosts);
  const other = followers[0] ?? expect.unreachable();
  await stop(leader);
  await sql(other, "insert into kept default values");
  await vi.waitFor(
    async () => expect(await other.run("quorate history -o json")).toContain(shutdownCause(leader.id)),
    HEALTHY,
  );
  return leader;
}

async function expectClusterRestart(hosts: readonly Host[]): Promise<void> {
  const [first, others, start, resume] = blocks(
    "docs/operations/maintenance.md",
    "Stop and start the whole cluster",
    "sh",
  );
  const { leader, followers } = await healthy(hosts);
  const directories = () => Promise.all(hosts.map((host) => host.run(`stat -c %i ${pgdata(host)}`)));
  const before = await directories();
  await leader.run(`set -e; ${first}`);
  await expectStopped(leader, "shut down");
  for (const host of followers) {
    await host.run(`${others}`);
    await expectStopped(host, "shut down in recovery");
  }
  for (const host of hosts) await host.run(`${start}`);
  await leader.run(`${resume}`);
  await healthy(hosts);
  expect(await directories()).toEqual(before);
}

/** The survivor has only its `pgdata`. */
async function expectLastCopyOpens(hosts: readonly Host[]): Promise<void> {
  const { leader, followers } = await healthy(hosts);
  await Promise.all(hosts.map((host) => host.losePower()));
  await leader.powerOn();
  await leader.run(`systemctl stop quorate && rm -r ${pgdata(leader)}/../state && systemctl start quorate`);
  const whenPossible = async (command: string) => {
    await vi.waitFor(() => leader.run(`quorate ${command} --dry-run`), HEALTHY);
    await leader.run(`quorate ${command} --yes`);
  };
  await whenPossible(`force-remove --keep ${leader.id}`);
  await sql(leader, "insert into kept default values");
  await Promise.all(followers.map((host) => host.powerOn()));
  await whenPossible(`readmit ${followers.map(({ id }) => id).join(" ")}`);
}

export async function expectUsualCommands(hosts: readonly Host[]): Promise<void> {
  await sql((await healthy(hosts)).leader, "create table kept ()");
  await expectPostgresKeepsRunning(hosts);
  const stopped = await expectSwitchover(hosts, (leader) => leader.run("systemctl stop quorate"));
  await expectStopped(stopped, "shut down in recovery");
  await stopped.run("systemctl start quorate");
  const rebooted = await expectSwitchover(hosts, (leader) => leader.run("quorate pause").then(() => leader.shutDown()));
  await rebooted.powerOn();
  await rebooted.run("quorate resume");
  await expectClusterRestart(hosts);
  for (const action of ["stop", "start"])
    await Promise.all(hosts.map((host) => host.run(`systemctl ${action} quorate`)));
  await expectLastCopyOpens(hosts);
  const { leader } = await healthy(hosts);
  expect(await sql(leader, "select count(*) from kept")).toBe("3");
  // Only the last leader can become a plain primary.
  await leader.run("quorate pause && systemctl disable --now quorate && quorate uninstall --yes");
}
