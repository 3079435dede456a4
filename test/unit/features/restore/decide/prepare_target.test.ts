import { expect, test } from "vitest";
import { parseTarget } from "../../../../../src/features/restore/decide/prepare_target.js";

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
  "2026-03-01 14:05:09.000 CET",
  "2026-03-01 14:05:09 Europe/Berlin",
  "2026-03-01 13:05:09 Europe/London",
  "2026-03-01 10:05:09 -03",
  "2026-03-01 9:05:09 -04",
  "2026-03-01t13:05:09.000000999z",
  "2026-03-01T18:35:09,000000000+05:30",
  "Sun Mar  1 13:05:09 UTC 2026",
  "Sun Mar  1 02:05:09 PM CET 2026",
  "Mon 02 Mar 2026 12:05:09 AM AEDT",
  "Sun  1 Mar 08:05:09 EST 2026",
  "Sun, 01 Mar 2026 14:05:09 +0100",
])("accepts the time %s", (to) => {
  expect(parseTarget({ to })).toMatchObject({ time: "2026-03-01T13:05:09.000000Z" });
});

test.for([
  ["time_zone_missing", { to: "2026-10-25 02:30 Europe/Berlin" }],
  ["time_zone_missing", { to: "2026-03-29 02:30 Europe/Berlin" }],
  ["time_zone_missing", { to: "2026-03-01 14:05 Europe/Nowhere" }],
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

test.for([
  ["2026-03-01 14:05 Europe/Nowhere", true],
  ["2026-03-01 14:05 XYZ", true],
  ["2026-03-29 02:30 Europe/Berlin", false],
  ["2026-10-25 02:30 Europe/Berlin", false],
  ["2026-03-01 14:05", false],
] as const)("reports the zone of %s as unknown: %s", ([to, isUnknown]) => {
  expect(() => parseTarget({ to })).toThrow(isUnknown ? /unknown/ : /^(?!.*unknown)/);
});
