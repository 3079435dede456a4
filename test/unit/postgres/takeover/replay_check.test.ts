import { expect, test } from "vitest";
import type { ReplayRow } from "../../../../src/postgres/sql/takeover.js";
import { ReplayCheck, STALLED_MS } from "../../../../src/postgres/takeover/replay_check.js";

const BACKLOG: ReplayRow = { is_paused: false, is_held: false, receive_lsn: "0/2100", replay_lsn: "0/1000" };

test.each<[string, Partial<ReplayRow>, Partial<ReplayRow>, string]>([
  ["a backlog that stays", {}, { receive_lsn: "0/4000" }, "stalled"],
  ["slow progress", {}, { replay_lsn: "0/1100" }, "running"],
  ["the first write after an idle time", { receive_lsn: "0/1000" }, {}, "running"],
  ["a partial record", { receive_lsn: "0/2000" }, { receive_lsn: "0/2000" }, "running"],
  ["a recovery conflict or an apply delay", { is_held: true }, { is_held: true }, "running"],
  ["a short pause", {}, { is_paused: true }, "running"],
  ["a lasting pause", { is_paused: true }, { is_paused: true }, "paused"],
])("the state of replay with %s", (_, first, second, expected) => {
  const check = new ReplayCheck();
  expect(check.update({ ...BACKLOG, ...first }, 0)).toBe("running");
  expect(check.update({ ...BACKLOG, ...second }, STALLED_MS)).toBe(expected);
  expect(check.update(null, 2 * STALLED_MS)).toBe("running");
});
