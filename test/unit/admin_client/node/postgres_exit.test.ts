import { expect, test } from "vitest";
import { postgresExitTimeoutMs } from "../../../../src/admin_client/node/postgres_exit.js";
import { deriveTimings } from "../../../../src/config/derive.js";

test.for([1_500, 10_000, 60_000])(
  "the wait for PostgreSQL outlasts the fencing watchdog at detect %i ms",
  (detectMs) => {
    expect(postgresExitTimeoutMs(deriveTimings(detectMs))).toBeGreaterThan(6 * detectMs);
    expect(postgresExitTimeoutMs(deriveTimings(detectMs, 600_000))).toBeGreaterThan(600_000);
  },
);
