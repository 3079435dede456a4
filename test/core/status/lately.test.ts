import { expect, test } from "vitest";
import { sightOf, withSight } from "../../../src/core/status/lately.js";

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
  expect(sightOf(STATUS, 5.4)).toEqual({ at_ms: 5, leader: "n1", waits: false, behind: { n1: 0, n2: null } });
  expect(sightOf({ ...STATUS, blocked: {} }, 5)).toMatchObject({ leader: "n1", waits: true });
  expect(sightOf({ ...STATUS, established: false, blocked: {} }, 5)).toMatchObject({ leader: null, waits: false });
});

test("the number of samples is bounded", () => {
  const many = Array.from({ length: 2000 }, (_, i) => sightOf(STATUS, i + 1));
  const kept = many.reduce<ReturnType<typeof withSight>>((all, sight) => withSight(all, sight), []);
  expect([kept.length, kept.at(-1)?.at_ms]).toEqual([720, 2000]);
});
