import { expect, test } from "vitest";
import { parseTarget } from "../../../src/admin/restore/prepare_target.js";

test.for([
  [{ to: "2026-03-01 14:05:09.123456+01" }, { kind: "time", time: "2026-03-01T13:05:09.123456Z", inclusive: true }],
  [
    { to: "2026-03-01T23:05-05:30", before: true },
    { kind: "time", time: "2026-03-02T04:35:00.000000Z", inclusive: false },
  ],
  [{ to: "2026-03-01 14:05:09.5 UTC" }, { kind: "time", time: "2026-03-01T14:05:09.500000Z", inclusive: true }],
  [{ to: "0/03000a60" }, { kind: "lsn", lsn: "0/3000A60", inclusive: true }],
  [
    { toXid: String(2 ** 32 + 750), before: true },
    { kind: "xid", xid: 750, inclusive: false },
  ],
  [{ toName: "latest" }, { kind: "name", name: "latest" }],
  [{ to: "latest" }, { kind: "latest" }],
  [{}, null],
] as const)("parses %j", ([flags, expected]) => {
  expect(parseTarget(flags)).toEqual(expected);
});

test.for([
  ["time_zone_missing", { to: "2026-03-01 14:05:09" }],
  ["time_zone_missing", { to: "2026-03-01 14:05:09 IST" }],
  ["invalid_argument", { to: "2026-02-30 14:05Z" }],
  ["invalid_argument", { to: "yesterday" }],
  ["invalid_argument", { toLsn: "3000060" }],
  ["invalid_argument", { toXid: "2" }],
  ["invalid_argument", { toName: "ü".repeat(32) }],
  ["conflicting_arguments", { to: "latest", toXid: "750" }],
  ["conflicting_arguments", { to: "latest", before: true }],
] as const)("reports %s for %j", ([code, flags]) => {
  expect(() => parseTarget(flags)).toThrow(expect.objectContaining({ code, exitCode: 64 }));
});
