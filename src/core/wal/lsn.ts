/**
 * A log sequence number: the 64-bit byte offset of the end of a WAL record.
 * https://www.postgresql.org/docs/current/datatype-pg-lsn.html
 */
export type Lsn = bigint;

export const LSN_ZERO: Lsn = 0n;

const LSN_MAX = (1n << 64n) - 1n;

const LSN_PATTERN = /^([0-9A-Fa-f]{1,8})\/([0-9A-Fa-f]{1,8})$/;

/**
 * Parses PostgreSQL's text format (`0/3000060`; zero-padded since PostgreSQL 19).
 * @throws RangeError if the text is not an LSN.
 */
export function parseLsn(text: string): Lsn {
  const match = LSN_PATTERN.exec(text);
  if (match === null) throw new RangeError(`invalid LSN: ${JSON.stringify(text)}`);
  return (BigInt(`0x${match[1]}`) << 32n) | BigInt(`0x${match[2]}`);
}

/** Formats an LSN as PostgreSQL does: two upper-case hexadecimal halves without padding. */
export function formatLsn(lsn: Lsn): string {
  if (lsn < 0n || lsn > LSN_MAX) throw new RangeError(`LSN out of range: ${lsn}`);
  return `${(lsn >> 32n).toString(16).toUpperCase()}/${(lsn & 0xffffffffn).toString(16).toUpperCase()}`;
}

export function maxLsn(a: Lsn, b: Lsn): Lsn {
  return a > b ? a : b;
}

export function minLsn(a: Lsn, b: Lsn): Lsn {
  return a < b ? a : b;
}
