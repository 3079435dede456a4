/** Loads the basic commands that need adapters, which `cli/` may not import. A feature's command wires its own. */

import { fileURLToPath } from "node:url";
import type { NodeConfig } from "./config/cluster_config.js";

/**
 * Loads both functions at once: the first switches from root to the PostgreSQL user, who may be unable to read modules.
 */
export async function loadValidators() {
  const { validateNode, postgresRestartReason } = await import("./features/reload/dry_run.js");
  return { validateNode, postgresRestartReason };
}

async function dropRoot(node: NodeConfig): Promise<void> {
  await (await import("./sidecar/node/privileges/command.js")).dropPrivilegesForNode(node);
}

export async function loadRun() {
  const { registerRun } = await import("./commands/run.js");
  return registerRun(async (config, node, options) =>
    (await import("./commands/run/sidecar.js")).prepareSidecar(config, node, options),
  );
}

/** @param mainUrl the URL of the entry point, from which the source of the C module is found. */
export async function loadCommitGuard(mainUrl: string) {
  const { registerCommitGuard } = await import("./commands/commit_guard.js");
  const load = () => import("./postgres/commit_guard/install.js");
  return registerCommitGuard({
    install: async (binDir) => (await load()).installCommitGuard(fileURLToPath(mainUrl), binDir),
    test: async (binDir, file) => (await load()).testCommitGuard(binDir, file),
  });
}

export async function loadFetchWal() {
  const { registerFetchWal } = await import("./commands/fetch_wal.js");
  return registerFetchWal((await import("./postgres/server/guarded_fetch.js")).guardedFetch);
}

export async function loadReload() {
  const { registerReload } = await import("./commands/reload.js");
  return registerReload(async (node) => (await loadValidators()).postgresRestartReason(node));
}

export async function loadReinit() {
  const [{ registerReinit }, { lockDirectory }, { readStoredState }, { findPostmaster }, { listExternalDirs }] =
    await Promise.all([
      import("./commands/reinit.js"),
      import("./sidecar/state_files/lock.js"),
      import("./sidecar/state_files/stored_state.js"),
      import("./postgres/data_directory/postmaster_pid.js"),
      import("./postgres/data_directory/external_dirs.js"),
    ]);
  return registerReinit({
    dropRoot,
    lock: lockDirectory,
    storedState: readStoredState,
    findPostmaster,
    outsideParts: listExternalDirs,
  });
}

export async function loadPsql() {
  const { registerPsql } = await import("./commands/psql.js");
  return registerPsql(async (request) => (await import("./sidecar/node/local_login.js")).prepareLocalLogin(request));
}

export async function loadPassword() {
  const { registerPassword } = await import("./commands/password.js");
  return registerPassword({
    acceptsPassword: async (...login) =>
      (await import("./postgres/roles/superuser_login.js")).canSuperuserLogIn(...login),
    setPassword: async (...login) =>
      (await import("./postgres/roles/superuser_login.js")).restoreSuperuserPassword(...login),
  });
}
