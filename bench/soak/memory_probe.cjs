/**
 * Preloaded into the sidecars and the pooler. After each full garbage collection, it records the memory that remains in
 * use. Resident memory cannot show a leak: it also varies by 100 MB with the space that V8 keeps for future objects.
 */
const { renameSync, writeFileSync } = require("node:fs");
const { join } = require("node:path");
const { constants, PerformanceObserver } = require("node:perf_hooks");
const { getHeapSpaceStatistics, getHeapStatistics } = require("node:v8");

/** Machine code, and the bytecode and metadata in the trusted spaces. */
const CODE_SPACES = /^(code|trusted)_/;

if (["run", "pooler"].includes(process.argv[2])) {
  const file = join(__dirname, "memory", String(process.pid));
  new PerformanceObserver((list) => {
    if (!list.getEntries().some(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) return;
    const { used_heap_size: used, total_physical_size: reserved } = getHeapStatistics();
    const code = getHeapSpaceStatistics()
      .filter(({ space_name }) => CODE_SPACES.test(space_name))
      .reduce((sum, { space_used_size }) => sum + space_used_size, 0);
    const native = process.memoryUsage.rss() - reserved;
    writeFileSync(`${file}.new`, JSON.stringify({ heap: used - code, code, native }));
    renameSync(`${file}.new`, file);
  }).observe({ entryTypes: ["gc"] });
}
