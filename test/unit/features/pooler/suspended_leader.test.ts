import { expect, test } from "vitest";
import type { Route } from "../../../../src/core/view/route.js";
import { handleRoutingEvent, initialRoutingState, successorTermFor } from "../../../../src/features/pooler/decide.js";

const SERVES = { state: "serves", term: 2n, askedMs: null, port: 5432 } as const;
const SUSPENDED = { ...SERVES, state: "closed", suspended: true } as const;

function after(...routes: readonly (readonly [string, Route])[]) {
  const initial = initialRoutingState({ n1: { host: "a" }, n2: { host: "b" }, target: { host: "c", side: 1 } });
  return [["n1", SERVES] as const, ["n1", SUSPENDED] as const, ...routes].reduce(
    (state, [node, route]) => handleRoutingEvent(state, { kind: "route", node, route }, 1, 30_000),
    initial,
  );
}

test("clients wait for a suspended leader, and continue on it", () => {
  expect(after().pausedSinceMs).toBe(1);
  expect(successorTermFor(after(), "n1")).toBeUndefined();
  expect(after(["n1", SERVES])).toMatchObject({ pausedSinceMs: null, leader: { node: "n1", term: 2n } });
});

test("a suspended leader is notified only of a later leader of its own cluster", () => {
  const later = { ...SERVES, term: 3n };
  expect(successorTermFor(after(["n2", later]), "n1")).toBe(3n);
  expect(successorTermFor(after(["n2", { ...SERVES, term: 1n }]), "n1")).toBeUndefined();
  expect(successorTermFor(after(["target", { ...later, part: { serves: true, turn: 1 } }]), "n1")).toBeUndefined();
});
