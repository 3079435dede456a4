import { expect } from "vitest";
import { explainShape, historyShape, watchShape } from "../../../src/json_output/inspection_schemas.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { quorate } from "./command.js";
import { waitForValue } from "./waiting.js";

/** Checks that `history` on every node reports both leaders, the cause of the change and its duration. */
export async function expectHistory(cluster: TestCluster, before: string, after: string): Promise<void> {
  const terms = await waitForValue("every node to report the leader change with its phases", HEAL_MS, async () => {
    const logs = await Promise.all(cluster.ids.map((id) => historyOf(cluster, id)));
    const isComplete = logs.every((log) => log?.at(-1)?.phases != null && log.at(-1)?.leader === after);
    return isComplete ? (logs[0] ?? null) : null;
  });
  const [firstTerm] = terms;
  const [old, last] = terms.slice(-2);
  expect(firstTerm).toMatchObject({ founding: true, established: true, recruited: cluster.ids });
  expect(old).toMatchObject({ leader: before, established: true, ended_at: last?.at });
  expect(last).toMatchObject({ leader: after, founding: false, established: true, ended_at: null });
  const suspicions = cluster
    .logs()
    .filter(({ mark, data }) => mark === "suspected_first_hand" && data.leader === before && data.term === old?.term);
  expect(
    suspicions.some(({ text }) => last?.cause.startsWith(text)),
    last?.cause,
  ).toBe(true);
  expect(last?.recruited).toContain(after);
  expect(last?.lsn).toMatch(/^0\/[0-9A-F]+$/);
  const { detect_ms, recruit_ms, promote_ms, establish_ms } = last?.phases ?? {};
  for (const ms of [detect_ms, recruit_ms, promote_ms, establish_ms]) expect(ms).toBeGreaterThanOrEqual(0);
  expect((recruit_ms ?? 0) + (promote_ms ?? 0)).toBeGreaterThan(0);
}

export async function historyOf(cluster: TestCluster, id: string) {
  const { code, stdout } = await quorate(["history", "-c", cluster.home.config, "--node", id, "-o", "json"]);
  return code === 0 ? historyShape.parse(JSON.parse(stdout)).terms : null;
}

/**
 * Checks that, with one node down, `explain` reports that no further failure is tolerated and `watch` shows the other
 * nodes immediately.
 */
export async function expectExplained(cluster: TestCluster, leader: string, downNode: string): Promise<void> {
  const explained = await quorate(["explain", "-c", cluster.home.config, "-o", "json"]);
  expect(explained.code).toBe(0);
  const explanation = explainShape.parse(JSON.parse(explained.stdout));
  expect(explanation).toMatchObject({ state: "degraded", leader, writable: true });
  expect(explanation.may_die).toEqual({ without_pause: [], with_failover: [] });
  expect(explanation.reasons.join()).toContain(downNode);
  const args = ["watch", "-c", cluster.home.config, "-o", "json", "--interval", "100ms", "--count", "2"];
  const lines = (await quorate(args)).stdout.trimEnd().split("\n");
  const [first] = lines.map((line) => watchShape.parse(JSON.parse(line)));
  expect(lines).toHaveLength(2);
  expect(first).toMatchObject({ leader, silent: [{ id: downNode }] });
}
