const POLYNOMIAL_REVERSED = 0x82f63b78;

/**
 * Eight tables of 256 entries (slicing-by-8). A start verifies megabytes of WAL, for which a bytewise loop is too slow.
 */
const TABLE = buildTable();

function buildTable(): Int32Array {
  const table = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL_REVERSED : crc >>> 1;
    table[byte] = crc;
  }
  for (let index = 256; index < table.length; index++) {
    const before = at(table, index - 256);
    table[index] = (before >>> 8) ^ at(table, before & 0xff);
  }
  return table;
}

/** The compiler cannot prove that the index is in range, and a runtime check would halve the loop's speed. */
function at(values: Int32Array, index: number): number {
  return values[index] as number;
}

/** Separate from `at`, because V8 optimizes an access for one type of array. */
function byteAt(bytes: Uint8Array, index: number): number {
  return bytes[index] as number;
}

/**
 * CRC-32C (Castagnoli), as used by PostgreSQL for WAL and pg_control. Pass the previous result as `crc` to checksum
 * data in several parts.
 */
export function crc32c(bytes: Uint8Array, crc = 0, from = 0, to = bytes.length): number {
  let state = ~crc;
  let index = from;
  for (; index + 8 <= to; index += 8) {
    const low =
      state ^
      (byteAt(bytes, index) |
        (byteAt(bytes, index + 1) << 8) |
        (byteAt(bytes, index + 2) << 16) |
        (byteAt(bytes, index + 3) << 24));
    state =
      at(TABLE, 1792 + (low & 0xff)) ^
      at(TABLE, 1536 + ((low >>> 8) & 0xff)) ^
      at(TABLE, 1280 + ((low >>> 16) & 0xff)) ^
      at(TABLE, 1024 + (low >>> 24)) ^
      at(TABLE, 768 + byteAt(bytes, index + 4)) ^
      at(TABLE, 512 + byteAt(bytes, index + 5)) ^
      at(TABLE, 256 + byteAt(bytes, index + 6)) ^
      at(TABLE, byteAt(bytes, index + 7));
  }
  for (; index < to; index++) state = (state >>> 8) ^ at(TABLE, (state ^ byteAt(bytes, index)) & 0xff);
  return ~state >>> 0;
}
