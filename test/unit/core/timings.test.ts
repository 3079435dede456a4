import { expect, test } from "vitest";
import { timingsFrom } from "../../../src/core/timings.js";

test.for([300, 1500, 4000, 15_000])("with a detect of %i ms, an idle leader writes WAL once a minute", (detectMs) => {
  expect(timingsFrom(detectMs, { progress: true }).walHeartbeatIntervalMs).toBe(60_000);
});
