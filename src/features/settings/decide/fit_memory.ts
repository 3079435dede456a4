/** Lowers inherited memory parameters that a host cannot provide: docs/operations/staging.md#memory */

import { formatKilobytes } from "../../../config/units.js";
import { lookUp } from "../../../core/lookup.js";
import { MB, parameterBytes } from "../../../platform/format.js";
import { RESERVED_BYTES, rounded, SHARED_MEMORY_RATIO } from "./tune.js";

export interface HostMemory {
  /** The node's share of its host, within the limits of its control groups. */
  readonly memoryBytes: number;
  readonly hugePoolBytes: number;
}

export interface FittedSetting {
  readonly name: string;
  readonly from: string;
  readonly to: string;
}

const [KB, PAGE] = [1024, 8192];
const SLRU_CACHES = "commit_timestamp multixact_member multixact_offset notify serializable subtransaction transaction";

/**
 * The unit of a value without one, the least value worth setting, and two shares of the memory beside `shared_buffers`:
 * the most that fits, and the value to use instead.
 */
type Rule = readonly [unit: number, least: number, most: number, fitting: number];

const RULES: Readonly<Record<string, Rule>> = {
  effective_cache_size: [PAGE, MB, Number.POSITIVE_INFINITY, 1],
  maintenance_work_mem: [KB, MB, 1 / 2, 1 / 12],
  autovacuum_work_mem: [KB, MB, 1 / 2, 1 / 12],
  logical_decoding_work_mem: [KB, MB, 1 / 2, 1 / 12],
  work_mem: [KB, 4 * MB, 1 / 4, 1 / 400],
  temp_buffers: [PAGE, 8 * MB, 1 / 4, 1 / 100],
  wal_buffers: [PAGE, MB, 1 / 4, 1 / 32],
  min_dynamic_shared_memory: [MB, MB, 1 / 4, 1 / 32],
  vacuum_buffer_usage_limit: [KB, 2 * MB, 1 / 4, 1 / 100],
  ...Object.fromEntries(
    SLRU_CACHES.split(" ").map((name) => [`${name}_buffers`, [PAGE, MB, 1 / 16, 1 / 128] as const]),
  ),
};

/** 0 for a value that PostgreSQL would reject, and negative for one that it derives. */
function bytesOf(text: string, unit: number): number {
  return parameterBytes(text, unit) || 0;
}

/**
 * Values that fit are kept, so that a recovery on equal hosts changes nothing. If `shared_buffers` does not fit, the
 * others were also chosen for a larger host, and are all sized for this one.
 */
export function fitMemory(inherited: Readonly<Record<string, string>>, host: HostMemory): readonly FittedSetting[] {
  const memory = Math.max(host.memoryBytes - RESERVED_BYTES, host.memoryBytes / 4);
  const fitted: FittedSetting[] = [];
  const lower = (name: string, from: string, bytes: number) =>
    fitted.push({ name, from, to: formatKilobytes(bytes / KB) });
  const buffers = lookUp(inherited, "shared_buffers") ?? "0";
  const isSmaller = bytesOf(buffers, PAGE) > (memory * 3) / 4;
  const bufferBytes = isSmaller ? rounded(memory / 4) : bytesOf(buffers, PAGE);
  if (isSmaller) lower("shared_buffers", buffers, bufferBytes);
  const rest = memory - bufferBytes;
  for (const [name, [unit, least, most, fitting]] of Object.entries(RULES)) {
    const value = lookUp(inherited, name);
    const bytes = Math.max(least, rounded(rest * fitting));
    if (value !== undefined && bytesOf(value, unit) > (isSmaller ? bytes : Math.max(bytes, rest * most)))
      lower(name, value, bytes);
  }
  // With `on`, PostgreSQL does not start unless the pool has room for all of its shared memory.
  const hugePages = lookUp(inherited, "huge_pages") ?? "";
  if (/^(on|true|yes|1)$/i.test(hugePages) && host.hugePoolBytes <= bufferBytes * SHARED_MEMORY_RATIO)
    fitted.push({ name: "huge_pages", from: hugePages, to: "try" });
  return fitted;
}
