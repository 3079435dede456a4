#!/usr/bin/env node
import "./no_debugger.js";

import { readFile } from "node:fs/promises";
import { hostname, networkInterfaces } from "node:os";
import { fileURLToPath } from "node:url";
import { commandModule } from "./cli/command_modules.js";
import { runCli } from "./cli/main.js";
import { flushed, streamOutput } from "./cli/output/stream_output.js";
import { processTerminal } from "./cli/output/terminal.js";
import type { NodeConfig } from "./config/cluster_config.js";
import { removeClientSettings } from "./platform/child_environment.js";

/** How long the process may take to exit on its own after the command has finished. */
const EXIT_GRACE_MS = 5000;
const CONNECTION_POLL_MS = 20;
/**
 * Node.js resource names of a connection attempt: connecting (the second name is that of newer versions), or connected
 * but stuck in the TLS handshake with a frozen host.
 */
const CONNECTION_RESOURCES = ["ConnectWrap", "TCPConnectWrap", "TCPSocketWrap", "TLSWrap"] as const;
/** The resources that an otherwise idle process may hold during a connection attempt. */
const IDLE_RESOURCES: ReadonlySet<string> = new Set([...CONNECTION_RESOURCES, "Timeout", "PipeWrap", "TTYWrap"]);

function onlyConnectionsRemain(): boolean {
  const active = process.getActiveResourcesInfo();
  return CONNECTION_RESOURCES.some((name) => active.includes(name)) && active.every((name) => IDLE_RESOURCES.has(name));
}

/** Works from both src and dist, because package.json is in their parent directory. */
async function readVersion(): Promise<string> {
  const manifest = JSON.parse(await readFile(new URL("../package.json", import.meta.url), "utf8")) as {
    version: string;
  };
  return manifest.version;
}

function localHostNames(): readonly string[] {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => (list ?? []).map(({ address }) => address));
  const name = hostname();
  return [name, name.split(".")[0] ?? name, ...addresses];
}

/**
 * Loads both functions at once: the first switches from root to the PostgreSQL user, who may be unable to read modules.
 */
async function loadValidators() {
  const { validateNode, postgresRestartReason } = await import("./features/reload/dry_run.js");
  return { validateNode, postgresRestartReason };
}

async function dropRoot(node: NodeConfig): Promise<void> {
  await (await import("./node/privileges/command.js")).dropPrivilegesForNode(node);
}

// A reader that closes the pipe early (`quorate status | head -1`) is not an error.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
});

// Suppress the deprecation warning that `pg` would print for every user of a password file.
Object.assign(process, { noDeprecation: true });

const originalEnv = { ...process.env };
let readerAbandoned = false;
let stoppedBySignal = false;
removeClientSettings(process.env);

process.exitCode = await runCli(
  process.argv.slice(2),
  {
    stdout: streamOutput(process.stdout),
    stderr: process.stderr,
    env: process.env,
    hosts: localHostNames(),
    version: await readVersion(),
    nodeVersion: process.versions.node,
    readNodeFile: async (node, path) => (await import("./node/privileges/command.js")).readNodeFile(node, path),
    planAdoption: async (target, patroniFiles) => {
      // `pg` reads the password from these variables if the connection string has none.
      const { PGPASSWORD, PGPASSFILE } = originalEnv;
      if (PGPASSWORD !== undefined) process.env.PGPASSWORD = PGPASSWORD;
      if (PGPASSFILE !== undefined) process.env.PGPASSFILE = PGPASSFILE;
      return (await import("./features/adoption/command/plan_adoption.js")).planAdoption(target, patroniFiles);
    },
    validateNode: async (node, wholeFile) => (await loadValidators()).validateNode(node, wholeFile),
  },
  [
    commandModule(["run"], async () => {
      const { registerRun } = await import("./cli/commands/run.js");
      return registerRun(async (config, node, options) =>
        (await import("./sidecar/sidecar.js")).prepareSidecar(config, node, options),
      );
    }),
    commandModule(["setup"], async () => {
      const [{ registerSetup }, { systemdHost }] = await Promise.all([
        import("./features/installation/command/setup_command.js"),
        import("./features/installation/command/host.js"),
      ]);
      const nodeUser = () => import("./node/privileges/node_user.js");
      return registerSetup(
        systemdHost({
          findUser: async (node) => (await nodeUser()).resolveNodeUser(node),
          findPostgres: async (node) => {
            const { findNodeBinaries, resolveNodeUser } = await nodeUser();
            return (await findNodeBinaries(node, await resolveNodeUser(node))).binaries;
          },
        }),
      );
    }),
    commandModule(["commit-guard"], async () => {
      const { registerCommitGuard } = await import("./cli/commands/commit_guard.js");
      const load = () => import("./postgres/commit_guard/install.js");
      return registerCommitGuard({
        install: async (binDir) => (await load()).installCommitGuard(fileURLToPath(import.meta.url), binDir),
        test: async (binDir, file) => (await load()).testCommitGuard(binDir, file),
      });
    }),
    commandModule(["status", "list"], async () => (await import("./cli/commands/status.js")).registerStatus),
    commandModule(["watch"], async () => {
      const { registerWatch } = await import("./cli/commands/watch.js");
      return registerWatch(processTerminal(), () => {
        stoppedBySignal = true;
      });
    }),
    commandModule(["history"], async () => (await import("./cli/commands/history.js")).registerHistory),
    commandModule(["explain"], async () => (await import("./cli/commands/explain.js")).registerExplain),
    commandModule(["report"], async () => (await import("./cli/commands/report.js")).registerReport),
    commandModule(["switchover"], async () => (await import("./cli/commands/switchover.js")).registerSwitchover),
    commandModule(["failover"], async () => (await import("./cli/commands/switchover.js")).registerFailover),
    commandModule(["give-up"], async () => (await import("./features/regions/command.js")).registerForceRemove),
    commandModule(["lost"], async () => (await import("./features/regions/command/lost.js")).registerLost),
    commandModule(["adopt"], async () => (await import("./features/adoption/command.js")).registerAdopt),
    commandModule(["backup"], async () => (await import("./features/backup/command.js")).registerBackup(process)),
    commandModule(["restore"], async () => (await import("./features/restore/command.js")).registerRestore()),
    commandModule(["fetch-wal"], async () => {
      const { registerFetchWal } = await import("./cli/commands/fetch_wal.js");
      return registerFetchWal((await import("./postgres/server/guarded_fetch.js")).guardedFetch);
    }),
    commandModule(["restart"], async () => (await import("./cli/commands/restart.js")).registerRestart(process)),
    commandModule(["reload"], async () => {
      const { registerReload } = await import("./cli/commands/reload.js");
      return registerReload(async (node) => (await loadValidators()).postgresRestartReason(node));
    }),
    commandModule(["maintenance"], async () => (await import("./cli/commands/maintenance.js")).registerMaintenance),
    commandModule(["pause"], async () => (await import("./cli/commands/pause.js")).registerPause),
    commandModule(["resume"], async () => (await import("./cli/commands/pause.js")).registerResume),
    commandModule(["join"], async () => (await import("./features/membership/command.js")).registerJoin),
    commandModule(["rejoin"], async () => (await import("./features/regions/command/rejoin.js")).registerRejoin),
    commandModule(["remove"], async () => (await import("./features/membership/command.js")).registerRemove),
    commandModule(["policy"], async () => (await import("./features/membership/command/policy.js")).registerPolicy),
    commandModule(["reinit"], async () => {
      const [{ registerReinit }, { lockDirectory }, { readStoredState }, { findPostmaster }, { listExternalDirs }] =
        await Promise.all([
          import("./cli/commands/reinit.js"),
          import("./store/lock.js"),
          import("./store/stored_state.js"),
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
    }),
    commandModule(["leave"], async () => {
      const { registerLeave } = await import("./features/adoption/command/leave.js");
      return registerLeave(async (request) =>
        (await import("./features/adoption/command/leave/leave_cluster.js")).leaveCluster(request),
      );
    }),
    commandModule(["cancel"], async () => (await import("./cli/commands/cancel.js")).registerCancel),
    commandModule(["password"], async () => {
      const { registerPassword } = await import("./cli/commands/password.js");
      return registerPassword({
        acceptsPassword: async (...login) =>
          (await import("./postgres/roles/superuser_login.js")).canSuperuserLogIn(...login),
        setPassword: async (...login) =>
          (await import("./postgres/roles/superuser_login.js")).restoreSuperuserPassword(...login),
      });
    }),
    commandModule(["uri"], async () => (await import("./cli/commands/uri.js")).registerUri),
    commandModule(["psql"], async () => {
      const { registerPsql } = await import("./cli/commands/psql.js");
      return registerPsql((await import("./admin/connection/psql_process.js")).createPsqlRunner(originalEnv));
    }),
    commandModule(["feed"], async () => {
      const { registerFeed } = await import("./features/feed/command.js");
      const { FEED_ROLE, feedPassword } = await import("./postgres/roles/feed_role.js");
      return registerFeed({
        stdin: process.stdin,
        stdout: process.stdout,
        stderr: process.stderr,
        terminal: processTerminal(),
        abandonReader: () => {
          readerAbandoned = true;
        },
        environment: originalEnv,
        roleOf: (credentials) => ({ user: FEED_ROLE, password: feedPassword(credentials) }),
      });
    }),
    commandModule(["move"], async () => {
      const [{ registerMigration }, { migration }] = await Promise.all([
        import("./features/migration/command.js"),
        import("./features/migration/service.js"),
      ]);
      return registerMigration({ ...migration, environment: originalEnv, stderr: process.stderr });
    }),
    commandModule(["pooler"], async () => {
      const [{ registerPooler }, { checkPgBouncer }, { drainPgBouncer }, { startAgent }] = await Promise.all([
        import("./features/pooler/command.js"),
        import("./features/pooler/service/check.js"),
        import("./features/pooler/service/drain.js"),
        import("./features/pooler/service.js"),
      ]);
      return registerPooler({ check: checkPgBouncer, drain: drainPgBouncer, start: startAgent });
    }),
    commandModule(["demo"], async () => (await import("./demo/command.js")).registerDemo),
  ],
);

if (readerAbandoned) process.exit();

// A pager reads the rest of the output when its user scrolls.
if (!stoppedBySignal) await flushed(process.stdout);

// A connection attempt to a host that is down or frozen lasts minutes, and gRPC cannot cancel it. Exit without waiting.
setInterval(() => {
  if (onlyConnectionsRemain() && process.stdout.writableLength + process.stderr.writableLength === 0) process.exit();
}, CONNECTION_POLL_MS).unref();

// This timer is unreferenced, so it fires only if a leaked resource keeps the process alive.
setTimeout(() => {
  const active = process.getActiveResourcesInfo().join(", ");
  process.stderr.write(
    `quorate did not exit within ${EXIT_GRACE_MS} ms (active resources: ${active}); please report this as a bug\n`,
  );
  process.exit();
}, EXIT_GRACE_MS).unref();
