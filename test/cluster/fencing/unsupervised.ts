/** Steps that the tests of a primary without its sidecar share. */
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { deriveTimings } from "../../../src/config/derive.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { probe } from "../harness/probe.js";
import { ReadWriteChecker } from "../harness/read_write_checker.js";

export const POLL = { timeout: HEAL_MS, interval: 200 };
const { lease_ms, fuse_ms } = deriveTimings(4000);
/** Longer than a primary, and a standby, could run without a renewal of its deadline. */
export const outlastLease = () => delay(lease_ms + 1500);
export const outlastWatchdog = () => delay(fuse_ms + 1500);

export async function check(cluster: TestCluster, id: string, path: string): Promise<number> {
  return (await probe(cluster.node(id).httpPort, `OPTIONS ${path}`)).code;
}

export async function get(cluster: TestCluster, id: string, path: string): Promise<string> {
  return (await fetch(`http://${HOST}:${cluster.node(id).httpPort}${path}`)).text();
}

export async function isFailsafeReady(cluster: TestCluster, id: string): Promise<boolean> {
  return /^quorate_failsafe_ready{.*} 1$/m.test(await get(cluster, id, "/metrics"));
}

export async function statusOf(cluster: TestCluster) {
  const { code, stdout } = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
  return { code, ...JSON.parse(stdout) };
}

/** Waits for a healthy cluster whose failsafe processes have started, and starts clients on it. */
export async function beginUnderLoad(cluster: TestCluster) {
  const { leader, term, nodes } = await cluster.untilHealthy();
  const hasStarted = ({ id, role }: (typeof nodes)[number]) => role === "witness" || isFailsafeReady(cluster, id);
  await expect.poll(async () => (await Promise.all(nodes.map(hasStarted))).every(Boolean), POLL).toBe(true);
  const checker = await ReadWriteChecker.start(cluster, leader);
  onTestFinished(() => checker.stop());
  const expectNoLoss = async () => {
    const healthy = await cluster.untilHealthy();
    await checker.untilCommitOn([healthy.leader]);
    checker.stop();
    expect(checker.staleReads).toEqual([]);
    expect(await checker.lostCommitsOn(healthy.leader)).toBe(0);
    return healthy;
  };
  const expectUnnoticed = async () => {
    expect(await expectNoLoss()).toMatchObject({ leader, term });
    expect([...checker.lostSessions]).toEqual([]);
  };
  return { leader, term, followers: cluster.others(leader), checker, expectNoLoss, expectUnnoticed };
}
