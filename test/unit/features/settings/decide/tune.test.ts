import { describe, expect, test } from "vitest";
import { parseKilobytes } from "../../../../../src/config/units.js";
import {
  changedValues,
  proposeSettings,
  TUNE_REASON,
  withShares,
} from "../../../../../src/features/settings/decide/tune.js";
import { MB } from "../../../../../src/platform/format.js";
import { GB, type Host, resourcesOf } from "../resources.js";

type Node = Host & { readonly mayLead?: boolean };
type Version = readonly [reason: string, settings: Record<string, string>];

const shares = (hosts: readonly Node[]) =>
  withShares(
    hosts.map((host, i) => ({ ...resourcesOf(`n${i + 1}`, host), node: `n${i + 1}`, mayLead: host.mayLead ?? true })),
  );

/** @param history oldest first. */
function tune(hosts: readonly Node[], ...history: Version[]) {
  const versions = history.map(([reason, settings]) => ({ reason, document: { settings, hba: null, ident: null } }));
  const current = history.at(-1)?.[1] ?? {};
  const { settings, warnings } = proposeSettings({ nodes: shares(hosts), current, versions: versions.reverse() });
  const kept = settings.filter(({ action }) => action === "keep").map(({ name }) => name);
  return { values: Object.fromEntries(changedValues(settings)), kept, warnings };
}

test("sizes a host of 8 GB and 4 CPUs", () => {
  const values = {
    shared_buffers: "1920MB",
    effective_cache_size: "5632MB",
    maintenance_work_mem: "480MB",
    work_mem: "14MB",
    max_parallel_workers: "4",
    max_wal_size: "4GB",
  };
  expect(tune([{}])).toEqual({ values, kept: [], warnings: [] });
});

test("lowers the defaults under 512 MB, and warns unless there are few connections", () => {
  const small = { bytes: 64 * GB, cpus: 32, cgroup: { id: "a", amount: 512 * MB } };
  const { values, warnings } = tune([small]);
  expect(values).toMatchObject({ shared_buffers: "72MB", maintenance_work_mem: "18MB", work_mem: "1MB" });
  expect(values).toMatchObject({ max_parallel_workers: "2", max_parallel_workers_per_gather: "1" });
  expect(warnings).toHaveLength(1);
  expect(tune([small], ["", { max_connections: "30" }]).warnings).toEqual([]);
});

test("without a warning, all sessions and autovacuum workers fit beside the sidecar", () => {
  for (let bytes = 320 * MB; bytes < 2048 * GB; bytes *= 1.3)
    for (const sessions of [20, 100, 2000]) {
      const { values, warnings } = tune([{ bytes, cpus: 16 }], ["", { max_connections: `${sessions}` }]);
      const size = (name: string, unchanged: string) =>
        1024 * (parseKilobytes(values[name] ?? unchanged) ?? Number.NaN);
      const sorts = 2 * sessions * size("work_mem", "4MB");
      const total = size("shared_buffers", "128MB") + 3 * size("maintenance_work_mem", "64MB") + sorts;
      if (warnings.length === 0) expect(total + 224 * MB).toBeLessThan(bytes);
    }
});

describe("the smallest node", () => {
  test("may be a different one for memory and CPUs", () => {
    const { values } = tune([{ bytes: 64 * GB, cpus: 2 }, { cpus: 32 }]);
    expect(values).toMatchObject({ shared_buffers: "1920MB", max_parallel_workers: "2" });
  });

  test("is one that may lead, and a smaller one only causes a warning", () => {
    const { values, warnings } = tune([{}, { bytes: GB, mayLead: false }]);
    expect([values.shared_buffers, warnings]).toEqual(["1920MB", [expect.stringContaining("nodes.n2.")]]);
  });

  test("has only its part of a shared host or cgroup", () => {
    const on = (id: string, amount: number) => ({ kernel: "k", bytes: 24 * GB, cpus: 8, cgroup: { id, amount } });
    const nodes = shares([on("a", 2 * GB), on("a", 2 * GB), on("b", 16 * GB), { cgroup: { id: "a", amount: 2 * GB } }]);
    expect(nodes.map(({ memoryBytes }) => memoryBytes / GB)).toEqual([1, 1, 8, 2]);
    expect(nodes.map(({ cpuCount }) => cpuCount)).toEqual([2, 2, 2, 4]);
  });
});

test("a small /dev/shm limits what parallel workers share, if PostgreSQL uses it", () => {
  const docker = { bytes: 64 * GB, shmBytes: 64 * MB };
  const { values } = tune([docker]);
  expect([values.maintenance_work_mem, values.work_mem]).toEqual(["32MB", undefined]);
  expect(tune([{ ...docker, values: { dynamic_shared_memory_type: "mmap" } }]).values.maintenance_work_mem).toBe("1GB");
});

test("max_worker_processes is raised but never lowered, and bounds the parallel workers", () => {
  const large = { bytes: 64 * GB, cpus: 32 };
  expect(tune([large]).values).toMatchObject({ max_worker_processes: "36", max_parallel_workers: "32" });
  expect(tune([{}], [TUNE_REASON, { max_worker_processes: "36" }]).values).not.toHaveProperty("max_worker_processes");
  expect(tune([large], ["", { max_worker_processes: "6" }]).values.max_parallel_workers).toBe("6");
});

test("keeps a shared_buffers that exceeds the memory, but warns, and derives nothing from it", () => {
  const { shared_buffers: _, ...others } = tune([{ bytes: 2 * GB }]).values;
  expect(tune([{ bytes: 2 * GB, values: { shared_buffers: "8GB" } }])).toEqual({
    values: others,
    kept: ["shared_buffers"],
    warnings: [expect.stringContaining("shared_buffers")],
  });
});

test("warns about a pool of huge pages that the new shared_buffers outgrows", () => {
  const warnings = (host: Host) => tune([{}, host]).warnings;
  expect(warnings({ hugePoolBytes: 1920 * MB })).toEqual([expect.stringContaining("n2")]);
  expect(warnings({ hugePoolBytes: 160 * MB, values: { huge_pages: "off" } })).toEqual([]);
  expect([warnings({ hugePoolBytes: 0 }), warnings({ hugePoolBytes: 2 * GB })]).toEqual([[], []]);
});

test("max_wal_size fits every data node's disk beside rejoin.keep_wal, or is left to the WAL budget", () => {
  const size = (...hosts: Node[]) => tune(hosts).values.max_wal_size;
  expect(size({ diskBytes: 2000 * GB })).toBe("8GB");
  expect(size({}, { diskBytes: 40 * GB, mayLead: false })).toBe("2GB");
  expect(size({ keepBytes: 92 * GB })).toBe("2GB");
  for (const diskBytes of [0, 2 * GB, 31 * GB]) expect(size({ diskBytes })).toBeUndefined();
  expect(tune([{ diskBytes: 10 * GB }], [TUNE_REASON, { max_wal_size: "8GB" }]).values.max_wal_size).toBeNull();
});

describe("a value that the user has set", () => {
  test("is kept wherever it is set, even if it is the default", () => {
    const hosts = [{ values: { max_wal_size: "3GB" } }, { own: { work_mem: "4MB" } }];
    expect(tune(hosts, ["", { shared_buffers: "128MB" }]).kept).toEqual(["shared_buffers", "work_mem", "max_wal_size"]);
  });

  test("is not a default in another unit", () => {
    expect(tune([{ values: { shared_buffers: "16384", work_mem: "4096", max_wal_size: "1024" } }]).kept).toEqual([]);
  });

  test.each(["6GB", "786432"])("determines what is left for the others: %s", (shared_buffers) => {
    expect(tune([{}], ["", { shared_buffers }]).values.maintenance_work_mem).toBe("144MB");
  });

  test("is not one from an earlier run, nor the default that its rollback stored", () => {
    const tuned: Version = [`${TUNE_REASON}: new hosts`, { shared_buffers: "1GB", work_mem: "7MB" }];
    expect(tune([{}], tuned, ["", { shared_buffers: "1GB", work_mem: "9MB" }]).kept).toEqual(["work_mem"]);
    const raised: Version = [TUNE_REASON, { max_worker_processes: "36" }];
    expect(
      tune([{ cpus: 32 }], ["", {}], raised, ["rollback to version 1", { max_worker_processes: "8" }]).kept,
    ).toEqual([]);
    const mine = { work_mem: "9MB" };
    expect(tune([{}], ["", mine], ["", {}], ["rollback to version 1", mine]).kept).toEqual(["work_mem"]);
  });
});
