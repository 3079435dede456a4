import { describe, expect, it } from "vitest";
import { cronError, lastRunMs, nextRunMs } from "../../../src/config/cron.js";

const at = (time: string) => Date.parse(`${time}Z`);

describe("cron expressions", () => {
  it.each(["0 2 * * 0", "0 2 * * 1-6", "*/15 * * * *", "*/5 * * * * *", "0 0 29 2 *", "@daily"])("accepts %s", (text) =>
    expect(cronError(text)).toBeNull(),
  );

  it.each(["", "daily", "0 2 * *", "60 2 * * *", "0 2 30 2 *", "2099-01-01T00:00:00", "0 0 0 * * * 2099"])(
    "rejects '%s'",
    (text) => expect(cronError(text)).toEqual(expect.any(String)),
  );

  it("counts a scheduled time as past from its first millisecond, in UTC", () => {
    const [sunday, before, after] = [at("2026-03-29T02:00:00"), at("2026-03-22T02:00:00"), at("2026-04-05T02:00:00")];
    const around = [-1, 0, 1, 999].map((ms) => [lastRunMs, nextRunMs].map((run) => run("0 2 * * 0", sunday + ms)));
    expect(around).toEqual([
      [before, sunday],
      [sunday, after],
      [sunday, after],
      [sunday, after],
    ]);
  });

  it.each(["0 2 * * 1-6", "0 3 31 * *", "30 1 1,15 * 0", "0 0 29 2 *", "7 */5 * 1,7 *"])(
    "finds the same times of '%s' forward and backward",
    (text) => {
      let run = nextRunMs(text, at("2026-01-01T00:00:00")) ?? Number.NaN;
      for (let i = 0; i < 15; i++) {
        const next = nextRunMs(text, run) ?? Number.NaN;
        expect([lastRunMs(text, run), lastRunMs(text, next - 1)]).toEqual([run, run]);
        run = next;
      }
    },
  );
});
