import { expect, test } from "vitest";
import { appendSample, takeStatusSample } from "../../../../src/core/status/recent_samples.js";

const STATUS = {
  leader: "n1",
  established: true,
  blocked: null,
  nodes: [
    { id: "n1", reachable: true, lag_bytes: 0 },
    { id: "n2", reachable: false, lag_bytes: 70 },
  ],
};

test("a sample has the established leader and the lag of the reachable nodes", () => {
  expect(takeStatusSample(STATUS, 5.4)).toEqual({ at_ms: 5, leader: "n1", waits: false, behind: { n1: 0, n2: null } });
  expect(takeStatusSample({ ...STATUS, blocked: {} }, 5)).toMatchObject({ leader: "n1", waits: true });
  expect(takeStatusSample({ ...STATUS, established: false, blocked: {} }, 5)).toMatchObject({
    leader: null,
    waits: false,
  });
});

test("the number of samples is bounded", () => {
  const many = Array.from({ length: 2000 }, (_, i) => takeStatusSample(STATUS, i + 1));
  const kept = many.reduce<ReturnType<typeof appendSample>>((all, sample) => appendSample(all, sample), []);
  expect([kept.length, kept.at(-1)?.at_ms]).toEqual([720, 2000]);
});
