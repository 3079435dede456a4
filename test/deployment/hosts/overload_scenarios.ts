/** What the package and its unit do for a busy host: design/detection.md#overload */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { ConnectTarget } from "../../../src/local_cluster/client.js";
import { canLimitMemory } from "../../cluster/harness/file_page_limit.js";
import { waitFor } from "../../cluster/harness/waiting.js";
import { applyMemoryPressure, BUSY_SESSIONS, whileBusy, withSurvivingSession } from "../containers/overload.js";
import { installOnEmptyHosts } from "./backup_scenarios.js";
import { type HostCluster, PORT } from "./cluster.js";
import { docker, type Host } from "./engine.js";
import type { Scenario } from "./scenarios.js";

type Log = (text: string) => void;

const WITNESS = "n1";
const WAIT_MS = 120_000;
const POLL_MS = 1000;
/** `LimitMEMLOCK` of the unit, which a container cannot raise. The failsafe process maps the same files as the sidecar. */
const MEMLOCK_KB = 256 * 1024;
const COMPILE_CACHES = "find /usr /var -xdev -path '*/compile_cache/*'";
/** Patterns for the command lines of the leader's processes. */
const PROCESSES = {
  sidecar: /\/bin\/quorate run /,
  watchdog: / quorate-fuse /,
  failsafe: / quorate-failsafe /,
  helper: /^\S+ +quorate-renice /,
  walsender: /^\S+ +postgres: .*walsender/,
  checkpointer: /^\S+ +postgres: .*checkpointer/,
};
const NICE = { sidecar: [-20], watchdog: [-20], failsafe: [-20], helper: [-20], walsender: [-10], checkpointer: [0] };

export async function installForOverload(cluster: HostCluster): Promise<void> {
  // Root has these on a real host.
  cluster.engine.capabilities = ["SYS_NICE", "IPC_LOCK"];
  cluster.controller.vars.quorate_config = {};
  await installOnEmptyHosts(cluster);
}

/** The distinct nice values of each kind of process. */
async function niceValues(host: Host): Promise<Record<string, readonly number[]>> {
  const lines = (await host.run("ps -eww -o nice=,args=")).split("\n").map((line) => line.trim());
  const niceOf = (pattern: RegExp) =>
    lines.filter((line) => pattern.test(line)).map((line) => Number.parseInt(line, 10));
  return Object.fromEntries(Object.entries(PROCESSES).map(([name, pattern]) => [name, [...new Set(niceOf(pattern))]]));
}

async function expectProtected(cluster: HostCluster, leader: Host, log: Log): Promise<void> {
  const { hosts = [] } = await cluster.healthy();
  log(`  ${JSON.stringify(hosts)}`);
  // A container cannot raise the limit, which only the sidecar may exceed. A witness has no failsafe process.
  const limit = await leader.run(
    "awk '/^Max locked memory/ { print $4 }' /proc/$(systemctl show -P MainPID quorate)/limits",
  );
  const hasUnitLimit = !(Number(limit) < MEMLOCK_KB * 1024);
  assert.deepEqual(
    hosts.map((host) => [host.node, host.cpu_protection, host.replication_raised, host.memory_locked]),
    [...cluster.nodes.keys()].map((id) => [id, "raised", id !== WITNESS, hasUnitLimit || id === WITNESS]),
  );
  let found: unknown;
  const hasPriorities = async () => {
    found = await niceValues(leader);
    return isDeepStrictEqual(found, NICE);
  };
  await waitFor(() => `the priorities, which are ${JSON.stringify(found)}`, WAIT_MS, hasPriorities, POLL_MS);
}

const installed: Scenario = {
  name: "the package protects the sidecar, and has filled the compile cache",
  async run(cluster, log) {
    const leader = cluster.host((await cluster.leader()).leader);
    await expectProtected(cluster, leader, log);
    const lockedKb = await leader.run("awk '/^VmLck/ { print $2 }' /proc/$(systemctl show -P MainPID quorate)/status");
    log(`  the sidecar has locked ${Number(lockedKb)} kB`);
    assert(Number(lockedKb) < MEMLOCK_KB, "the failsafe process could not lock its code within LimitMEMLOCK");
    assert.notEqual(await leader.run(COMPILE_CACHES), "");
  },
};

function keepsTermAndSession(
  name: string,
  fault: (cluster: HostCluster, leader: Host, primary: ConnectTarget, log: Log) => Promise<void>,
): Scenario {
  const run = async (cluster: HostCluster, log: Log): Promise<void> => {
    const before = await cluster.leader();
    const leader = cluster.host(before.leader);
    const primary = { host: leader.ip, port: PORT };
    // On one CPU, the sessions saturate the leader of any machine.
    await docker("update", "--cpuset-cpus=0", leader.container);
    const seconds = await withSurvivingSession(primary, () => fault(cluster, leader, primary, log));
    log(`  the longest wait was ${seconds} s`);
    assert.deepEqual(await cluster.leader(), before);
    await expectProtected(cluster, leader, log);
  };
  return { name, run };
}

function sidecarReplaced(name: string, command: string): Scenario {
  return keepsTermAndSession(`${name} beside ${BUSY_SESSIONS} busy sessions`, async (cluster, leader, primary, log) => {
    const pid = Number(await leader.run("systemctl show -P MainPID quorate"));
    await whileBusy(primary, async () => {
      log(`  ${command}`);
      await leader.run(command);
      await cluster.until("the next sidecar", ({ nodes }) =>
        nodes.some(
          ({ id, postgres, sidecar_pid }) => id === leader.id && postgres === "running" && (sidecar_pid ?? pid) !== pid,
        ),
      );
      log("  the next sidecar has reattached");
    });
  });
}

const memoryPressure = keepsTermAndSession("the leader has little memory", async (_cluster, leader, _primary, log) => {
  if (!canLimitMemory()) return log("  skipped: needs cgroup v1");
  log(`  ${await applyMemoryPressure(leader.container)} major page faults`);
});

const packageRemoved: Scenario = {
  name: "the removal of the package from a standby leaves no process and no cache; it is installed again",
  async run(cluster) {
    const standby = cluster.host((await cluster.leader()).followers.find((id) => id !== WITNESS) ?? "");
    await standby.run("apt-get remove -y quorate");
    assert.equal((await standby.tryRun("ps -ww -u postgres -o pid=,args=")).out, "");
    assert.equal(await standby.run(COMPILE_CACHES), "");
    await standby.run("test ! -e /usr/lib/quorate");
    await standby.upload(await cluster.packages.first(), "/root/quorate.deb");
    await standby.run("dpkg --install /root/quorate.deb && systemctl enable --now quorate");
  },
};

export const OVERLOAD: readonly Scenario[] = [
  installed,
  sidecarReplaced("the leader's sidecar is restarted", "systemctl restart quorate"),
  sidecarReplaced("the leader's sidecar is killed", "kill -9 $(systemctl show -P MainPID quorate)"),
  memoryPressure,
  packageRemoved,
];
