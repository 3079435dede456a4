import { expect, test } from "vitest";
import type { Capacity } from "../../../../src/core/status/readings.js";
import { CapacityMonitor } from "../../../../src/postgres/monitoring/capacity_monitor.js";

/** The codes after each sample, which are 30 s apart. The limit is 10. */
function codes(parameter: Capacity["parameter"], samples: readonly number[]) {
  const monitor = new CapacityMonitor();
  return samples.map((used, i) =>
    monitor.problems([{ parameter, used, limit: 10, user: "app" }], i * 30_000)?.map(({ code }) => code),
  );
}

test("a lack of connections is only a warning, and only if it lasts", () => {
  expect(codes("max_connections", [12, 12, 8, 9, 12, 12, 8])).toEqual([[], [], [], [], [], ["capacity_low"], []]);
});

test.for(["max_wal_senders", "max_replication_slots"] as const)("%s must suffice for the members", (parameter) => {
  const exceeded = ["replication_capacity_exceeded"];
  expect(codes(parameter, [11, 11, 11, 10, 2])).toEqual([undefined, exceeded, exceeded, ["capacity_low"], []]);
});
