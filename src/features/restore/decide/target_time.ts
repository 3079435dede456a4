/** Parses a time as PostgreSQL's log, `date` and RFC 3339 write it. */

import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { lookUp } from "../../../core/lookup.js";
import { formatMicros } from "../../../platform/format.js";

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?(?: (?<half>[AP]M)\b)?`;
const [YEAR, MONTH, DAY] = [String.raw`(?<year>\d{4})`, `(?<month>${MONTHS.join("|")})`, String.raw`(?<day>\d\d?)`];
const ZONE = String.raw` ?(?<zone>\S*)`;
const FORMATS = [
  String.raw`${YEAR}-(?<month>\d\d)-${DAY}[T ]${CLOCK}${ZONE}`,
  `${MONTH} ${DAY} ${CLOCK}${ZONE} ${YEAR}`,
  `${DAY} ${MONTH} ${CLOCK}${ZONE} ${YEAR}`,
  `${DAY} ${MONTH} ${YEAR} ${CLOCK}${ZONE}`,
].map((format) => new RegExp(`^(?:(?:mon|tue|wed|thu|fri|sat|sun),? )?${format}$`, "i"));
const OFFSET = /^([+-])(0\d|1[0-5])(?::?([0-5]\d))?$/;
const HOUR_MS = 3_600_000;

/** The abbreviations that the IANA time zone database uses, in hours east of UTC. */
const ABBREVIATIONS: Readonly<Record<string, number>> = {
  Z: 0,
  UTC: 0,
  GMT: 0,
  WET: 0,
  WEST: 1,
  BST: 1,
  CET: 1,
  CEST: 2,
  MET: 1,
  MEST: 2,
  EET: 2,
  EEST: 3,
  MSK: 3,
  WAT: 1,
  CAT: 2,
  SAST: 2,
  EAT: 3,
  IDT: 3,
  PKT: 5,
  WIB: 7,
  WITA: 8,
  WIT: 9,
  HKT: 8,
  JST: 9,
  KST: 9,
  CHST: 10,
  AWST: 8,
  ACST: 9.5,
  ACDT: 10.5,
  AEST: 10,
  AEDT: 11,
  NZST: 12,
  NZDT: 13,
  SST: -11,
  HST: -10,
  HDT: -9,
  AKST: -9,
  AKDT: -8,
  PST: -8,
  PDT: -7,
  MST: -7,
  MDT: -6,
  CDT: -5,
  EST: -5,
  EDT: -4,
  AST: -4,
  ADT: -3,
  NST: -3.5,
  NDT: -2.5,
};
/** Abbreviations with several meanings. The host's time zone selects one, if it is among these. */
const REGIONS: Readonly<Record<string, readonly (readonly [RegExp, number])[]>> = {
  CST: [
    [/^America.(?!Havana)/, -6],
    [/^Asia.(Shanghai|Taipei|Macau)/, 8],
    [/Havana/, -5],
  ],
  IST: [
    [/Kolkata|Calcutta/, 5.5],
    [/Jerusalem/, 2],
    [/Dublin/, 1],
  ],
  PST: [[/Manila/, 8]],
  CDT: [[/Havana/, -4]],
};

/** Returns the format of `formatMicros`. Digits beyond microseconds are dropped. */
export function parseTime(text: string): string {
  const spaced = text.trim().replace(/\s+/g, " ");
  const fields = FORMATS.map((format) => format.exec(spaced)?.groups).find((groups) => groups !== undefined) ?? {};
  const { year, month = "", day, hour, minute, second = "00", fraction = "", half, zone = "" } = fields;
  const two = (value: unknown) => String(value).padStart(2, "0");
  const hours = half === undefined ? hour : (Number(hour) % 12) + (half.toUpperCase() === "PM" ? 12 : 0);
  const local = `${year}-${two(MONTHS.indexOf(month.toLowerCase()) + 1 || month)}-${two(day)}T${two(hours)}:${minute}:${second}`;
  const ms = Date.parse(`${local}Z`);
  // Date accepts February 30.
  const isValid = ms >= Date.UTC(2000, 0) && ms < Date.UTC(9999, 0) && new Date(ms).toISOString().startsWith(local);
  if (!isValid || (half !== undefined && Number(hour) > 12))
    throw new CommandFailed(
      EXIT.usage,
      "invalid_argument",
      `invalid recovery target ${JSON.stringify(text)}: expected a time such as "2026-03-01 14:05:09+01", an LSN ` +
        "or latest",
      { hint: "specify a restore point with --to-name, and a transaction with --to-xid" },
    );
  const offsets = offsetsOf(zone, ms);
  const [offsetMs, ...others] = offsets ?? [];
  if (offsetMs !== undefined && others.length === 0)
    return formatMicros(BigInt(ms - offsetMs) * 1000n + BigInt(fraction.slice(0, 6).padEnd(6, "0")));
  throw new CommandFailed(
    EXIT.usage,
    "time_zone_missing",
    `the recovery target ${JSON.stringify(text)} ${zoneFault(zone, offsets)}`,
    { hint: "use Z for UTC, or an offset such as +01 or -05:30" },
  );
}

function zoneFault(zone: string, offsets: readonly number[] | null): string {
  if (zone === "") return "has no time zone";
  if (offsets === null) return `has the unknown time zone ${JSON.stringify(zone)}`;
  return offsets.length === 0 ? `does not exist in ${zone}, whose clocks skip that time` : `is ambiguous in ${zone}`;
}

/** All offsets in milliseconds that the zone can have at this local time. Null if the zone is unknown. */
function offsetsOf(zone: string, localMs: number): readonly number[] | null {
  const [, sign, hours, minutes = "0"] = OFFSET.exec(zone) ?? [];
  if (sign !== undefined) return [(sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000];
  if (zone.includes("/")) return offsetsOfRegion(zone, localMs);
  const meanings = lookUp(REGIONS, zone.toUpperCase()) ?? [];
  const ofHost = meanings.find(([region]) => region.test(new Intl.DateTimeFormat().resolvedOptions().timeZone));
  const known = ofHost?.[1] ?? lookUp(ABBREVIATIONS, zone.toUpperCase());
  if (known !== undefined) return [known * HOUR_MS];
  return meanings.length === 0 ? null : meanings.map(([, each]) => each * HOUR_MS);
}

/** A change of daylight saving time skips or repeats an hour. conda-forge's build of Node.js lacks `Temporal`. */
function offsetsOfRegion(timeZone: string, localMs: number): readonly number[] | null {
  try {
    const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
    const at = (ms: number) => offsetsOf(format.format(ms).split("GMT")[1] || "Z", ms) ?? [];
    const nearby = new Set([...at(localMs - 24 * HOUR_MS), ...at(localMs + 24 * HOUR_MS)]);
    return [...nearby].filter((offset) => at(localMs - offset).includes(offset));
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}
