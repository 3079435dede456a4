/** The rules of `quorate config tune`: docs/operations/parameters.md#tuning-for-the-hosts */

import { formatKilobytes } from "../../../config/units.js";
import { hintLine, withHint } from "../../../core/failure.js";
import { lookUp } from "../../../core/lookup.js";
import type { SettingsHistoryJson, TuningJson } from "../../../json_output/settings.js";
import { formatMegabytes, MB, parameterBytes } from "../../../platform/format.js";
import { walLimits } from "../../../postgres/server/wal_budget.js";
import { memoryBudget } from "../../prewarm/decide.js";
import type { Resources } from "../schema.js";

const GB = 1024 * MB;
/** The peak of a sidecar and its failsafe process in the soak test, and a margin for their helper processes. */
export const RESERVED_BYTES = 224 * MB;
export const MEMORY_MIN_BYTES = RESERVED_BYTES + 96 * MB;
/** The least ratio of all shared memory to `shared_buffers`. */
export const SHARED_MEMORY_RATIO = 1.02;
/** Begins the reason of each version that the command stores. */
export const TUNE_REASON = "config tune";
/** In the reason of a restored version, precedes the parameters that were sized for the hosts. */
export const FITTED_REASON = "; sized for the hosts: ";

/** PostgreSQL's defaults for the tuned parameters. */
export const DEFAULTS = {
  shared_buffers: "128MB",
  effective_cache_size: "4GB",
  maintenance_work_mem: "64MB",
  work_mem: "4MB",
  max_worker_processes: "8",
  max_parallel_workers: "8",
  max_parallel_workers_per_gather: "2",
  max_parallel_maintenance_workers: "2",
  max_wal_size: "1GB",
};
type Name = keyof typeof DEFAULTS;
/** The unit of a size that is written without one. */
const UNIT_BYTES = {
  shared_buffers: 8192,
  effective_cache_size: 8192,
  maintenance_work_mem: 1024,
  work_mem: 1024,
  max_wal_size: MB,
};

const amountOf = (name: string, text: string) => parameterBytes(text, lookUp(UNIT_BYTES, name) ?? 1);
const textOf = (name: string, amount: number) =>
  lookUp(UNIT_BYTES, name) ? formatKilobytes(amount / 1024) : `${amount}`;

/** Rounds down by up to an eighth, to whole megabytes, so that slightly different hosts get the same values. */
export function rounded(bytes: number): number {
  const step = Math.max(MB, 2 ** (Math.floor(Math.log2(Math.max(bytes, MB))) - 3));
  return Math.max(MB, Math.floor(bytes / step) * step);
}

export type Report = Resources & { readonly node: string; readonly mayLead: boolean };

type HostReport = Pick<Resources, "kernel" | "memory" | "cpus">;

/** Nodes on one host, or in one cgroup, get equal parts of it. */
export function shareOf(kind: "memory" | "cpus", report: HostReport, all: readonly HostReport[]): number {
  const onHost = all.filter(({ kernel }) => kernel === report.kernel);
  const users = (id: string) => onHost.filter((other) => other[kind].some((limit) => limit.id === id)).length;
  return Math.max(1, Math.floor(Math.min(...report[kind].map(({ id, amount }) => amount / users(id)))));
}

export function withShares(reports: readonly Report[]) {
  return reports.map((report) => {
    const onHost = reports.filter(({ kernel }) => kernel === report.kernel);
    const wal = { ...report.wal, spaceBytes: report.wal.spaceBytes / onHost.length, neededBytes: 0 };
    const [memoryBytes, cpuCount] = [shareOf("memory", report, reports), shareOf("cpus", report, reports)];
    return { ...report, wal, memoryBytes, cpuCount };
  });
}

export interface Facts {
  readonly nodes: ReturnType<typeof withShares>;
  /** The cluster-wide parameters, and all their versions, newest first. */
  readonly current: Readonly<Record<string, string>>;
  readonly versions: readonly Pick<SettingsHistoryJson["versions"][number], "reason" | "document">[];
}

/** A value that this command or a restore has sized, or that a rollback only restored to its default, may be replaced. */
function isChosen(name: Name, { nodes, current, versions }: Facts): boolean {
  const own = nodes.flatMap(({ mayLead, settings }) => (mayLead && settings[name]) || []);
  if (own.some(({ isOwn }) => isOwn)) return true;
  if (current[name] === undefined)
    return own.some(({ value }) => amountOf(name, value) !== amountOf(name, DEFAULTS[name]));
  const has = (index: number) => versions[index]?.document.settings[name] === current[name];
  const origin = versions.find(({ reason }, i) => has(i) && !has(i + 1) && !reason.startsWith("rollback to version"));
  if (origin?.reason.split(FITTED_REASON)[1]?.split(", ").includes(name)) return false;
  return versions.length === 0 || origin?.reason.startsWith(TUNE_REASON) === false;
}

/** Records a proposal, and returns the amount that will be in effect, from which later parameters are derived. */
type Propose = (name: Name, amount: number, reason: string) => number;

export function proposeSettings(facts: Facts): { settings: TuningJson["settings"]; warnings: string[] } {
  const leading = facts.nodes.filter(({ mayLead }) => mayLead);
  const configured = (name: string) => {
    const reported = leading.flatMap(({ settings }) => lookUp(settings, name) ?? []);
    const texts = reported.map(({ value, isOwn }) => (isOwn ? value : (lookUp(facts.current, name) ?? value)));
    return Math.max(...texts.map((text) => amountOf(name, text)));
  };
  const rows = new Map<string, TuningJson["settings"][number]>();
  const propose: Propose = (name, amount, reason) => {
    const [from, proposed] = [textOf(name, configured(name)), textOf(name, amount)];
    const action = from === proposed ? "none" : isChosen(name, facts) ? "keep" : "change";
    rows.set(name, { name, from, proposed, action, reason });
    return action === "keep" ? configured(name) : amount;
  };
  const memory = Math.min(...leading.map(({ memoryBytes }) => memoryBytes)) - RESERVED_BYTES;
  const wanted = Math.min(Math.floor(memory / (128 * MB)) || 1, ...leading.map(({ cpuCount }) => cpuCount));
  // Lowering it would restart the primary in place, because no standby may have less.
  const processes = Math.max(configured("max_worker_processes"), wanted + 4);
  const slots = propose("max_worker_processes", processes, "parallel workers plus 4; never lowered");
  const workers = propose("max_parallel_workers", Math.min(wanted, slots), "one per CPU, with 128 MB each");
  for (const name of ["max_parallel_workers_per_gather", "max_parallel_maintenance_workers"] as const)
    propose(name, Math.min(4, Math.floor(workers / 2)), "half of the parallel workers, at most 4");
  const posix = leading.filter(({ settings }) => settings.dynamic_shared_memory_type?.value === "posix");
  const shm = Math.min(...posix.map(({ shmBytes }) => shmBytes ?? Number.POSITIVE_INFINITY));
  const [vacuums, sessions] = [configured("autovacuum_max_workers"), configured("max_connections")];
  const warnings = proposeMemory(propose, { memory, shm, workers, vacuums, sessions });
  warnings.push(...hugePageWarnings(facts, rows.get("shared_buffers")));
  proposeWalSize(propose, facts);
  for (const { node, memoryBytes } of facts.nodes.filter((each) => each.memoryBytes - RESERVED_BYTES < 0.9 * memory))
    warnings.push(
      withHint(
        `${node} may not lead, but gets the same settings with only ${formatMegabytes(memoryBytes)} of memory`,
        `first set lower values under nodes.${node}.postgres.settings`,
      ),
    );
  return { settings: Object.keys(DEFAULTS).flatMap((name) => rows.get(name) ?? []), warnings };
}

/** @returns warnings. */
function proposeMemory(propose: Propose, given: Record<"memory" | "shm" | "workers" | "vacuums" | "sessions", number>) {
  const { memory, shm, workers, vacuums, sessions } = given;
  const afterSidecar = `1/4 of the memory, after ${formatMegabytes(RESERVED_BYTES)} for the sidecar`;
  const fitting = rounded(memory / 4);
  const chosen = propose("shared_buffers", fitting, afterSidecar);
  // A kept value that cannot work must be lowered, so nothing is derived from it.
  const bufferBytes = chosen < memory ? chosen : fitting;
  const oversized = withHint(
    `shared_buffers keeps your value of ${textOf("shared_buffers", chosen)}, but only ${formatMegabytes(memory)} ` +
      "of memory are available",
    `lower it to ${textOf("shared_buffers", fitting)} where you have set it`,
  );
  const cache = memoryBudget({ totalBytes: memory, availableBytes: memory, limitBytes: 0, bufferBytes });
  propose("effective_cache_size", rounded(bufferBytes + cache), "shared_buffers and 2/3 of the rest");
  // A parallel VACUUM keeps maintenance_work_mem in /dev/shm, and a parallel hash join twice work_mem per process.
  const smallShm = `limited by a /dev/shm of ${formatMegabytes(shm)}`;
  const within = (name: Name, bytes: number, limit: number, reason: string) =>
    propose(name, rounded(Math.min(bytes, limit)), limit < bytes ? smallShm : reason);
  const perVacuum = Math.min((memory - bufferBytes) / 4 / vacuums, GB);
  within("maintenance_work_mem", perVacuum, shm / 2, `1/4 of the rest for ${vacuums} autovacuum workers, at most 1GB`);
  const perSort = Math.min((memory - bufferBytes) / 2 / (2 * (sessions + workers)), 256 * MB);
  const reason = `1/2 of the rest for ${sessions} connections with 2 sorts, 1MB to 256MB`;
  within("work_mem", perSort, Math.max(4 * MB, shm / 4 / (workers + 1)), reason);
  const hint = hintLine("lower max_connections and use a pooler, or add memory.");
  return [
    ...(chosen < memory ? [] : [oversized]),
    ...(perSort < MB ? [`${sessions} active connections can exhaust the memory. ${hint}`] : []),
  ];
}

/** With `huge_pages = try`, PostgreSQL uses normal pages without a message, and the pool stays reserved. */
function hugePageWarnings({ nodes }: Facts, buffers: TuningJson["settings"][number] | undefined): string[] {
  if (buffers?.action !== "change") return [];
  const neededBytes = amountOf("shared_buffers", buffers.proposed) * SHARED_MEMORY_RATIO;
  return nodes
    .filter(({ hugePoolBytes = 0 }) => hugePoolBytes > 0 && hugePoolBytes < neededBytes)
    .filter(({ settings }) => settings.huge_pages?.value !== "off")
    .map(({ node, hugePoolBytes = 0 }) =>
      withHint(
        `the ${formatMegabytes(hugePoolBytes)} of huge pages on ${node} are too few for shared_buffers of ` +
          `${buffers.proposed}`,
        "raise vm.nr_hugepages before the restart",
      ),
    );
}

/** The WAL budget never lowers a value that is set, so it must leave the disk to the data and the slots. */
function proposeWalSize(propose: Propose, { nodes }: Facts): void {
  const fits = (maxWalBytes: number) =>
    nodes.every(({ wal }) => 16 * maxWalBytes <= wal.spaceBytes) &&
    nodes.every(({ wal }) => walLimits({ ...wal, maxWalBytes }).max_slot_wal_keep_size === wal.keepBytes);
  const bytes = [8 * GB, 4 * GB, 2 * GB].find(fits);
  const reason = bytes ? "up to 1/16 of the free disk space, at most 8GB" : "too little free disk space for more";
  propose("max_wal_size", bytes ?? GB, reason);
}

/** `max_wal_size` returns to its default by being removed, so that the WAL budget can lower it again. */
export function changedValues(settings: TuningJson["settings"]): Map<string, string | null> {
  const changed = settings.filter(({ action }) => action === "change");
  return new Map(
    changed.map(({ name, proposed }) => [
      name,
      name === "max_wal_size" && proposed === DEFAULTS[name] ? null : proposed,
    ]),
  );
}
