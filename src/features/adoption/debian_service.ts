/** Unregisters Debian's cluster when an adopted node first serves, and reports what remains for the operator. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { privileged } from "../../platform/deployment.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { exists, readIfExists } from "../../platform/exists.js";
import { Periodic } from "../../platform/periodic.js";
import type { NodeContext, Service } from "../../sidecar/node/service.js";
import { findDebianClusters } from "./config_location.js";
import { findRegistrationProblems, unregister } from "./debian_registration.js";
import { hasOwnData } from "./service/source/copy.js";

const CHECK_MS = 5_000;
/** Applies if Debian has no cluster for this directory. */
const IDLE_CHECK_MS = 60_000;
const APT_STATES = "/var/lib/apt/extended_states";

export function debianClusterService({ environment, core, duties, problems }: NodeContext): Service {
  const { dataDir, stateDir, user, programs } = environment;
  /** Carries the intention across a restart. A node that 0.5.0 has adopted lacks it, and only gets the warning. */
  const marker = join(stateDir, "unregister_debian");
  let isNew = !hasOwnData(environment.durable);
  let isServing = false;
  let isDebian = true;
  const check = async () => {
    isDebian = (await findDebianClusters(dataDir)).length > 0;
    if (!isDebian) return problems.report("debian_cluster", []);
    if (isNew) await writeFileDurably({ path: marker, content: "", user });
    isNew = false;
    if (await exists(marker)) {
      // Until then, the operator may return the server to Debian's tools.
      if (!isServing || !hasOwnData(core.loop.state.durable)) return;
      await unregister(dataDir);
      await rm(marker);
    }
    problems.report("debian_cluster", [
      ...(await findRegistrationProblems(dataDir)),
      ...autoremoveProblems(programs?.binaries.binDir ?? "", (await readIfExists(APT_STATES)) ?? ""),
    ]);
  };
  const pauseMs = () => (isDebian ? CHECK_MS : IDLE_CHECK_MS);
  const checks = new Periodic(check, { pauseMs, duty: duties.add("debian_cluster") });
  return {
    start: () => void checks.start().run(),
    afterStep: ({ volatile }) => {
      const wasServing = isServing;
      isServing = volatile.postgres.clientAccess === "open";
      if (isServing && !wasServing && isDebian) void checks.wake();
    },
    stop: () => void checks.stop(),
  };
}

/** Debian exempts only the versions with a registered cluster from `apt autoremove`. */
export function autoremoveProblems(binDir: string, aptStates: string): Problem[] {
  const version = /^\/usr\/lib\/postgresql\/(\d+)\/bin$/.exec(binDir)?.[1];
  if (version === undefined) return [];
  const name = `postgresql-${version}`;
  const entries = aptStates.split("\n\n").map((entry) => entry.split("\n"));
  if (!entries.some((lines) => lines.includes(`Package: ${name}`) && lines.includes("Auto-Installed: 1"))) return [];
  const text = `package ${name} is marked as automatically installed, so without a registered cluster, apt autoremove may remove it`;
  return [
    { code: "package_auto_installed", text, next: `on this node, run \`${privileged(`apt-mark manual ${name}`)}\`` },
  ];
}
