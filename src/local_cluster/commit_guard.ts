import { chooseOsUser } from "../platform/process/os_user.js";
import { findBinaries } from "../postgres/binaries/binaries.js";
import { ModuleLocator } from "../postgres/commit_guard/location.js";
import type { ClusterPlan } from "./plan.js";

/** The value of `postgres.commit_guard`. A local cluster needs no compiler, so it is false if there is no module. */
export async function commitGuardOf({
  commitGuard,
  binDir,
}: Pick<ClusterPlan, "commitGuard" | "binDir">): Promise<boolean | undefined> {
  if (commitGuard !== undefined) return commitGuard;
  const binaries = await findBinaries({ configured: binDir, user: await chooseOsUser({}) });
  return (await new ModuleLocator().find(binaries)).length === 0 ? false : undefined;
}
