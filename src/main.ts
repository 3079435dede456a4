#!/usr/bin/env node
import "./no_debugger.js";

import { readFile } from "node:fs/promises";
import { hostname, networkInterfaces } from "node:os";
import { runCli } from "./cli/main.js";
import { processTerminal } from "./cli/output/terminal.js";
import { part } from "./cli/parts.js";
import type { NodeConfig } from "./config/cluster_config.js";
import { forgetClientSettings } from "./platform/program_environment.js";

/** How long the process may take to exit on its own after the command has finished. */
const EXIT_GRACE_MS = 5000;
const DIALS_LOOKED_AT_MS = 20;
/**
 * Node.js resource names of a connection attempt: connecting (the second name is that of newer versions), or connected
 * but stuck in the TLS handshake with a frozen host.
 */
const DIALS = ["ConnectWrap", "TCPConnectWrap", "TCPSocketWrap", "TLSWrap"] as const;
/** The resources that an otherwise idle process may hold during a connection attempt. */
const OF_A_DIAL: ReadonlySet<string> = new Set([...DIALS, "Timeout", "PipeWrap", "TTYWrap"]);

function onlyDials(): boolean {
  const active = process.getActiveResourcesInfo();
  return DIALS.some((name) => active.includes(name)) && active.every((name) => OF_A_DIAL.has(name));
}

/** Works from both src and dist, because package.json is in their parent directory. */
async function ownVersion(): Promise<string> {
  const manifest = JSON.parse(await readFile(new URL("../package.json", import.meta.url), "utf8")) as {
    version: string;
  };
  return manifest.version;
}

function ownHosts(): readonly string[] {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => (list ?? []).map(({ address }) => address));
  const name = hostname();
  return [name, name.split(".")[0] ?? name, ...addresses];
}

/**
 * Loads both functions at once: the first switches from root to the PostgreSQL user, who may be unable to read modules.
 */
async function trials() {
  const [{ tryNode }, { whyStartsAnew }] = await Promise.all([
    import("./sidecar/reload/dry_run.js"),
    import("./sidecar/reload/dry_run.js"),
  ]);
  return { tryNode, whyStartsAnew };
}

async function leaveRoot(node: NodeConfig): Promise<void> {
  await (await import("./sidecar/privileges/command.js")).leaveRootFor(node);
}

// A reader that closes the pipe early (`quorate status | head -1`) is not an error.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
});

// Suppress the deprecation warning that `pg` would print for every user of a password file.
Object.assign(process, { noDeprecation: true });

const asStarted = { ...process.env };
let readerLeft = false;
forgetClientSettings(process.env);

process.exitCode = await runCli(
  process.argv.slice(2),
  {
    stdout: process.stdout,
    stderr: process.stderr,
    env: process.env,
    hosts: ownHosts(),
    version: await ownVersion(),
    nodeVersion: process.versions.node,
    readOfNode: async (node, path) => (await import("./sidecar/privileges/command.js")).readOfNode(node, path),
    planAdoption: async (target) => {
      // `pg` reads the password from these variables if the connection string has none.
      const { PGPASSWORD, PGPASSFILE } = asStarted;
      if (PGPASSWORD !== undefined) process.env.PGPASSWORD = PGPASSWORD;
      if (PGPASSFILE !== undefined) process.env.PGPASSFILE = PGPASSFILE;
      return (await import("./sidecar/plan_adoption.js")).planAdoption(target);
    },
    tryNode: async (node) => (await trials()).tryNode(node),
  },
  [
    part(["run"], async () => {
      const { registerRun } = await import("./cli/commands/run.js");
      return registerRun(async (config, node, options) =>
        (await import("./sidecar/sidecar.js")).prepareSidecar(config, node, options),
      );
    }),
    part(["status", "list"], async () => (await import("./cli/commands/status.js")).registerStatus),
    part(["watch"], async () => (await import("./cli/commands/watch.js")).registerWatch(processTerminal())),
    part(["history"], async () => (await import("./cli/commands/history.js")).registerHistory),
    part(["explain"], async () => (await import("./cli/commands/explain.js")).registerExplain),
    part(["report"], async () => (await import("./cli/commands/report.js")).registerReport),
    part(["switchover"], async () => (await import("./cli/commands/handover.js")).registerSwitchover),
    part(["failover"], async () => (await import("./cli/commands/handover.js")).registerFailover),
    part(["give-up"], async () => (await import("./cli/commands/give_up.js")).registerGiveUp),
    part(["adopt"], async () => (await import("./cli/commands/adopt.js")).registerAdopt),
    part(["restart"], async () => (await import("./cli/commands/restart.js")).registerRestart(process)),
    part(["reload"], async () => {
      const { registerReload } = await import("./cli/commands/reload.js");
      return registerReload(async (node) => (await trials()).whyStartsAnew(node));
    }),
    part(["maintenance"], async () => (await import("./cli/commands/maintenance.js")).registerMaintenance),
    part(["pause"], async () => (await import("./cli/commands/pause.js")).registerPause),
    part(["resume"], async () => (await import("./cli/commands/pause.js")).registerResume),
    part(["join"], async () => (await import("./cli/commands/membership.js")).registerJoin),
    part(["remove"], async () => (await import("./cli/commands/membership.js")).registerRemove),
    part(["policy"], async () => (await import("./cli/commands/policy.js")).registerPolicy),
    part(["reinit"], async () => {
      const [{ registerReinit }, { lockDirectory }, { knownSystem }, { findPostmaster }, { outsideParts }] =
        await Promise.all([
          import("./cli/commands/reinit.js"),
          import("./store/lock.js"),
          import("./store/known_system.js"),
          import("./postgres/data_directory/postmaster_pid.js"),
          import("./postgres/data_directory/outside_parts.js"),
        ]);
      return registerReinit({ leaveRoot, lock: lockDirectory, knownSystem, findPostmaster, outsideParts });
    }),
    part(["leave"], async () => {
      const { registerLeave } = await import("./cli/commands/leave.js");
      return registerLeave(async (order) => (await import("./sidecar/leave/leave_cluster.js")).leaveCluster(order));
    }),
    part(["cancel"], async () => (await import("./cli/commands/cancel.js")).registerCancel),
    part(["password"], async () => {
      const { registerPassword } = await import("./cli/commands/password.js");
      return registerPassword({
        letsIn: async (...login) => (await import("./postgres/roles/superuser_login.js")).letsIn(...login),
        putInForce: async (...login) => (await import("./postgres/roles/superuser_login.js")).putInForce(...login),
      });
    }),
    part(["uri"], async () => (await import("./cli/commands/uri.js")).registerUri),
    part(["psql"], async () => {
      const { registerPsql } = await import("./cli/commands/psql.js");
      return registerPsql((await import("./admin/connection/psql_process.js")).psqlOf(asStarted));
    }),
    part(["feed"], async () => {
      const { registerFeed } = await import("./cli/commands/feed.js");
      const { FEED_ROLE, feedPassword } = await import("./postgres/roles/feed_role.js");
      return registerFeed({
        stdin: process.stdin,
        stdout: process.stdout,
        stderr: process.stderr,
        terminal: processTerminal(),
        leaveReader: () => {
          readerLeft = true;
        },
        environment: asStarted,
        roleOf: (credentials) => ({ user: FEED_ROLE, password: feedPassword(credentials) }),
      });
    }),
    part(["move"], async () => {
      const [{ registerMove }, { migration }] = await Promise.all([
        import("./cli/commands/move.js"),
        import("./migration/index.js"),
      ]);
      return registerMove({ ...migration, environment: asStarted, stderr: process.stderr });
    }),
    part(["pooler"], async () => {
      const [{ registerPooler }, { checkBouncer }, { startAgent }] = await Promise.all([
        import("./cli/commands/pooler.js"),
        import("./pooler/check.js"),
        import("./pooler/service.js"),
      ]);
      return registerPooler({ check: checkBouncer, start: startAgent });
    }),
    part(["demo"], async () => (await import("./demo/command.js")).registerDemo),
  ],
);

if (readerLeft) process.exit();

// A connection attempt to a host that is down or frozen lasts minutes, and gRPC cannot cancel it. Exit without waiting.
setInterval(() => {
  if (onlyDials() && process.stdout.writableLength + process.stderr.writableLength === 0) process.exit();
}, DIALS_LOOKED_AT_MS).unref();

// This timer is unreferenced, so it fires only if a leaked resource keeps the process alive.
setTimeout(() => {
  const active = process.getActiveResourcesInfo().join(", ");
  process.stderr.write(
    `quorate did not exit within ${EXIT_GRACE_MS} ms (active resources: ${active}); please report this as a bug\n`,
  );
  process.exit();
}, EXIT_GRACE_MS).unref();
