/** How the kernel shares the CPU between this process and others. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = "/sys/fs/cgroup";
const AUTOGROUP = "/proc/sys/kernel/sched_autogroup_enabled";
const OWN_CGROUPS = "/proc/self/cgroup";

export function usesAutogroups(): boolean {
  return existsSync(AUTOGROUP) && readFileSync(AUTOGROUP, "utf8").trim() === "1";
}

/** Whether this process is below the root of the CPU controller, in cgroup v1 or v2. */
export function hasCpuCgroup(): boolean {
  if (!existsSync(OWN_CGROUPS)) return false;
  const cgroups = readFileSync(OWN_CGROUPS, "utf8");
  const v1 = /^\d+:(?:[^:]*,)?cpu(?:,[^:]*)?:(.*)$/m.exec(cgroups)?.[1];
  // A cgroup namespace shows any cgroup as `/`, but only the real root has `release_agent`.
  if (v1 !== undefined) return v1 !== "/" || (existsSync(`${ROOT}/cpu`) && !existsSync(`${ROOT}/cpu/release_agent`));
  const parts = (/^0::(.*)$/m.exec(cgroups)?.[1] ?? "").split("/");
  // The real root has no `cpu.weight`.
  return parts.some((_, i) => existsSync(join(ROOT, ...parts.slice(0, i + 1), "cpu.weight")));
}
