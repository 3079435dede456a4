import { expect, test, vi } from "vitest";
import { PrimaryCheck } from "../../../../../src/features/pooler/service/primary_check.js";

const N1 = { node: "n1", host: "127.0.0.1", port: 1, term: 1n };
const fails = async () => "ECONNREFUSED";
const succeeds = async () => null;

test("reports only consecutive failures, and then probes at the normal interval", async () => {
  const check = new PrimaryCheck();
  check.setPrimary(N1);
  for (const probe of [fails, fails, succeeds]) await check.poll(probe, 0);
  for (const probe of [fails, fails]) await check.poll(probe, 60_000);
  expect(check.problems).toEqual([]);
  await check.poll(fails, 60_000);
  expect(check.problems).toMatchObject([{ code: "primary_unreachable", what: expect.stringContaining("n1") }]);
  const probe = vi.fn(succeeds);
  for (const nowMs of [62_000, 120_000, 122_000]) await check.poll(probe, nowMs);
  expect(probe).toHaveBeenCalledOnce();
  expect(check.problems).toEqual([]);
});

test("counts no failure from before or during a leader change", async () => {
  const check = new PrimaryCheck();
  check.setPrimary(N1);
  for (const probe of [fails, fails]) await check.poll(probe, 0);
  const late = check.poll(fails, 0);
  check.setPrimary(null);
  const during = check.poll(fails, 0);
  check.setPrimary({ ...N1, node: "n2", term: 2n });
  await Promise.all([late, during]);
  for (const probe of [fails, fails]) await check.poll(probe, 0);
  expect(check.problems).toEqual([]);
});
