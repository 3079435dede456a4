import { expect, test } from "vitest";
import { SAMPLE_RETENTION_MS } from "../../../../src/core/status/recent_samples.js";
import type { Snapshot } from "../../../../src/json_output/status_snapshot.js";
import { RecentHistory } from "../../../../src/sidecar/node/recent_history.js";
import { CLUSTER } from "../http/fake_view.js";

function createHistory() {
  const world = { nowMs: 1_000_000, status: CLUSTER as Snapshot | null };
  const standing = () => (world.status === null ? null : String(world.status.leader));
  const history = new RecentHistory({
    statusKey: standing,
    snapshot: () => world.status,
    nowMs: () => world.nowMs,
  });
  const after = (ms: number, status: Snapshot | null = world.status) => {
    Object.assign(world, { nowMs: world.nowMs + ms, status });
    history.poll();
  };
  return { history, after };
}

test("records a sample every ten seconds and at each change", () => {
  const { history, after } = createHistory();
  for (let i = 0; i < 20; i++) after(1000);
  expect(history.current().samples).toHaveLength(2);
  after(1000, { ...CLUSTER, leader: null, established: false });
  after(1000, null);
  const { samples } = history.current();
  expect(samples.map(({ leader }) => leader)).toEqual(["n1", "n1", null]);
  expect(samples[0]).toMatchObject({ waits: false, behind: { n1: 0, n2: 256 } });
});

test("keeps one hour, and drops future samples when the clock is set back", () => {
  const { history, after } = createHistory();
  for (let ms = 0; ms <= 2 * SAMPLE_RETENTION_MS; ms += 10_000) after(10_000);
  expect(history.current().samples).toHaveLength(SAMPLE_RETENTION_MS / 10_000);
  after(-SAMPLE_RETENTION_MS / 2);
  expect(history.current().samples.at(-1)?.at_ms).toBe(history.current().nowMs);
});
