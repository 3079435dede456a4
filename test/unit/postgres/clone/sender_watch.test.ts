import { once } from "node:events";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { watchProgress } from "../../../../src/platform/progress.js";
import type { SenderState } from "../../../../src/postgres/clone/sender_state.js";
import { SenderWatch } from "../../../../src/postgres/clone/sender_watch.js";

beforeEach(() => void vi.useFakeTimers({ toFake: ["performance", "setInterval", "clearInterval"] }));
afterEach(() => void vi.useRealTimers());

/** Each state lasts 10 s, and the limit is 24 s. With null, the source rejects the query. */
const CASES: readonly (readonly [boolean, readonly (SenderState | null)[], string, number])[] = [
  [false, ["preparing", "preparing", "preparing", "reading"], "running", 1],
  [false, [null, null, null], "running", 0],
  [false, ["preparing", "blocked"], "network_stalled", 1],
  [false, ["reading", "reading", "reading"], "source_stalled", 1],
  [false, ["gone", "gone", "gone"], "source_stalled", 1],
  [true, ["blocked", "blocked"], "running", 0],
  [true, ["blocked", "blocked", "gone"], "network_stalled", 0],
  [true, [null, null, null], "source_stalled", 0],
];

test.for(CASES)(
  "a silent base backup (has data: %s) with sender %j is %s",
  async ([hasData, states, code, reports]) => {
    let state: SenderState | null = null;
    const onSending = vi.fn();
    const sender = new SenderWatch(24_000, async () => state ?? Promise.reject(new Error("rejected")), onSending);
    sender.hasData = hasData;
    const ended = new AbortController();
    const outcome = watchProgress(sender, async (signal) => {
      await Promise.race([once(signal, "abort"), once(ended.signal, "abort")]);
      return signal.reason ?? { code: "running" };
    });
    for (state of states) await vi.advanceTimersByTimeAsync(10_000);
    ended.abort();
    expect(await outcome).toMatchObject({ code });
    expect(onSending).toHaveBeenCalledTimes(reports);
  },
);
