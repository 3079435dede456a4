import { expect, test, vi } from "vitest";
import type { Snapshot } from "../../src/api/status_snapshot.js";
import { SIGHTS_KEPT_MS } from "../../src/core/status/lately.js";
import { Lately } from "../../src/sidecar/lately.js";
import { CLUSTER } from "../http/fake_view.js";

const TERM = { term: 3, ended_at: null };

function watcher(terms = vi.fn(async () => [TERM] as never)) {
  const world = { nowMs: 1_000_000, status: CLUSTER as Snapshot | null };
  const standing = () => (world.status === null ? null : String(world.status.leader));
  const lately = new Lately({ standing, look: () => world.status, terms, nowMs: () => world.nowMs });
  const after = (ms: number, status: Snapshot | null = world.status) => {
    Object.assign(world, { nowMs: world.nowMs + ms, status });
    lately.look();
  };
  return { lately, after, terms };
}

test("records a sample every ten seconds and at each change", () => {
  const { lately, after } = watcher();
  for (let i = 0; i < 20; i++) after(1000);
  expect(lately.seen().sights).toHaveLength(2);
  after(1000, { ...CLUSTER, leader: null, established: false });
  after(1000, null);
  const { sights } = lately.seen();
  expect(sights.map(({ leader }) => leader)).toEqual(["n1", "n1", null]);
  expect(sights[0]).toMatchObject({ waits: false, behind: { n1: 0, n2: 256 } });
});

test("keeps one hour, and drops future samples when the clock is set back", () => {
  const { lately, after } = watcher();
  for (let ms = 0; ms <= 2 * SIGHTS_KEPT_MS; ms += 10_000) after(10_000);
  expect(lately.seen().sights).toHaveLength(SIGHTS_KEPT_MS / 10_000);
  after(-SIGHTS_KEPT_MS / 2);
  expect(lately.seen().sights.at(-1)?.at_ms).toBe(lately.seen().nowMs);
});

test("queries a hung PostgreSQL only once, and keeps the last terms if a query fails", async () => {
  const hanging = watcher(vi.fn(() => new Promise<never>(() => {})));
  for (let i = 0; i < 9; i++) hanging.after(10_000);
  expect(hanging.terms).toHaveBeenCalledTimes(1);
  const { lately, after, terms } = watcher();
  after(1000);
  await vi.waitFor(() => expect(lately.seen().terms).toEqual([TERM]));
  terms.mockRejectedValue(new Error("it starts"));
  after(400_000);
  await vi.waitFor(() => expect(terms).toHaveBeenCalledTimes(2));
  expect(lately.seen().terms).toEqual([TERM]);
});
