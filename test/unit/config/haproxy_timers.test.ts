import { expect, test } from "vitest";
import { type HaproxyTiming, haproxyTimers } from "../../../src/config/haproxy_timers.js";

/** For how long each fault can last without ending a session, in ms. */
function tolerated(timing: HaproxyTiming) {
  const { timeouts, checks } = haproxyTimers(timing);
  const value = (name: string) => Number(new RegExp(`\\b${name} (\\d+)`).exec([...timeouts, checks].join(" "))?.[1]);
  const [connect, inter, further] = [value("connect"), value("inter"), value("fall") - 1];
  const stalled = further * (1000 + inter) + 1000;
  return { connect, silent: further * (Math.min(connect, inter) + inter), closed: further * inter, stalled };
}

test.for([200, 1500, 2000, 3000, 5000, 15_000])("with detect %i ms, HAProxy outlasts short faults", (detectMs) => {
  for (const kind of ["write", "read"] as const)
    for (const connectsSlowly of [false, true]) {
      const { silent, closed, stalled } = tolerated({ kind, detectMs, connectsSlowly });
      expect(silent).toBeGreaterThanOrEqual(Math.max(1800, detectMs - 1000));
      expect(closed).toBeGreaterThanOrEqual(1000);
      expect(stalled).toBeGreaterThanOrEqual(4000);
    }
});

test("only nearby nodes get a connect timeout below the round trip between continents", () => {
  const connectMs = (connectsSlowly: boolean) => tolerated({ kind: "write", connectsSlowly }).connect;
  expect([connectMs(false), connectMs(true)]).toEqual([150, 500]);
});
