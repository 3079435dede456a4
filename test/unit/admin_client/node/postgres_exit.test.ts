import { expect, test } from "vitest";
import { postgresExitTimeoutMs } from "../../../../src/admin_client/node/postgres_exit.js";

test.for([1_500, 10_000, 60_000])(
  "the wait for PostgreSQL outlasts the fencing watchdog at detect %i ms",
  (detectMs) => {
    expect(postgresExitTimeoutMs(detectMs)).toBeGreaterThan(6 * detectMs);
  },
);
