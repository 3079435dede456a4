/** Runs a command. startup/load.ts loads this file. */
import { readFile } from "node:fs/promises";
import { hostname, networkInterfaces } from "node:os";
import { commandModule } from "./cli/command_modules.js";
import { flushed, streamOutput } from "./cli/output/stream_output.js";
import { TERMINAL_PROMPTER } from "./cli/prompter.js";
import {
  loadCommitGuard,
  loadFetchWal,
  loadPassword,
  loadPsql,
  loadReinit,
  loadReload,
  loadRun,
  loadValidators,
} from "./command_adapters.js";
import { runCli } from "./commands/program.js";
import { removeClientSettings } from "./platform/process/child_environment.js";
import { stderrWriterIfUsed } from "./platform/telemetry/log_writer.js";

/** How long the process may take to exit on its own after the command has finished. */
const EXIT_GRACE_MS = 5000;
const CONNECTION_POLL_MS = 20;
/**
 * Node.js resource names of a connection attempt: resolving, connecting (the name depends on the version), or connected
 * but stuck in the TLS handshake with a frozen host.
 */
const CONNECTION_RESOURCES = [
  "GetAddrInfoReqWrap",
  "ConnectWrap",
  "TCPConnectWrap",
  "TCPSocketWrap",
  "TLSWrap",
] as const;
/** The resources that an otherwise idle process may hold during a connection attempt. */
const IDLE_RESOURCES: ReadonlySet<string> = new Set([...CONNECTION_RESOURCES, "Timeout", "PipeWrap", "TTYWrap"]);

function onlyConnectionsRemain(): boolean {
  const active = process.getActiveResourcesInfo();
  // A sidecar's local sessions are pipes. A saturated server closes them late, and the next sidecar waits for this exit.
  const isConnected = process.argv[2] === "run" || CONNECTION_RESOURCES.some((name) => active.includes(name));
  return isConnected && active.every((name) => IDLE_RESOURCES.has(name));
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

// A reader that closes the pipe early (`quorate status | head -1`) is not an error.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
});

// Suppress the deprecation warning that `pg` would print for every user of a password file.
Object.assign(process, { noDeprecation: true });

const originalEnv = { ...process.env };
let readerAbandoned = false;
let stoppedBySignal = false;
const abandonReader = () => {
  readerAbandoned = true;
};
const onSignal = () => {
  stoppedBySignal = true;
};
removeClientSettings(process.env);

process.exitCode = await runCli(
  process.argv.slice(2),
  {
    stdout: streamOutput(process.stdout),
    stderr: { write: (text) => (stderrWriterIfUsed() ?? process.stderr).write(text) },
    env: process.env,
    originalEnv,
    interrupts: process,
    prompter: TERMINAL_PROMPTER,
    hosts: localHostNames(),
    version: await readVersion(),
    nodeVersion: process.versions.node,
    readNodeFile: async (node, path) => (await import("./sidecar/node/privileges/command.js")).readNodeFile(node, path),
    validateNode: async (node, wholeFile, onUnchecked) =>
      (await loadValidators()).validateNode(node, { kind: wholeFile ? "whole_file" : "start", onUnchecked }),
  },
  [
    commandModule(["run"], loadRun),
    commandModule(["setup"], async () => (await import("./features/installation/command.js")).registerSetup()),
    commandModule(["deploy"], async () => (await import("./features/installation/command.js")).registerDeploy),
    commandModule(["commit-guard"], () => loadCommitGuard(new URL("main.js", import.meta.url).href)),
    commandModule(["status", "list"], async () => (await import("./commands/status.js")).registerStatus),
    commandModule(["watch"], async () => (await import("./commands/watch.js")).registerWatch(onSignal)),
    commandModule(["history"], async () => (await import("./commands/history.js")).registerHistory),
    commandModule(["explain"], async () => (await import("./commands/explain.js")).registerExplain),
    commandModule(["support-bundle"], async () => (await import("./commands/report.js")).registerReport),
    commandModule(["switchover"], async () => (await import("./commands/switchover.js")).registerSwitchover),
    commandModule(["failover"], async () => (await import("./commands/switchover.js")).registerFailover),
    commandModule(
      ["force-remove"],
      async () => (await import("./features/quorum_loss/command.js")).registerForceRemove,
    ),
    commandModule(["lost-commits"], async () => (await import("./features/quorum_loss/command.js")).registerLost),
    commandModule(["adopt"], async () => (await import("./features/adoption/command.js")).registerAdopt),
    commandModule(["backup"], async () => (await import("./features/backup/command.js")).registerBackup),
    commandModule(["restore"], async () => (await import("./features/restore/command.js")).registerRestore),
    commandModule(
      ["open-snapshot"],
      async () => (await import("./features/quorum_loss/command.js")).registerOpenSnapshot,
    ),
    commandModule(["upgrade"], async () => (await import("./features/upgrade/command.js")).registerUpgrade),
    commandModule(["fetch-wal"], loadFetchWal),
    commandModule(["restart"], async () => (await import("./commands/restart.js")).registerRestart),
    commandModule(["reload"], loadReload),
    commandModule(["maintenance"], async () => (await import("./commands/maintenance.js")).registerMaintenance),
    commandModule(["pause"], async () => (await import("./commands/pause.js")).registerPause),
    commandModule(["resume"], async () => (await import("./commands/pause.js")).registerResume),
    commandModule(["join"], async () => (await import("./features/membership/command.js")).registerJoin),
    commandModule(["readmit"], async () => (await import("./features/quorum_loss/command.js")).registerRejoin),
    commandModule(["remove"], async () => (await import("./features/membership/command.js")).registerRemove),
    commandModule(["policy"], async () => (await import("./features/membership/command.js")).registerPolicy),
    commandModule(["reinit"], loadReinit),
    commandModule(["uninstall"], async () => (await import("./features/adoption/command.js")).registerLeave()),
    commandModule(["cancel"], async () => (await import("./commands/cancel.js")).registerCancel),
    commandModule(["password"], loadPassword),
    commandModule(["uri"], async () => (await import("./commands/uri.js")).registerUri),
    commandModule(["psql"], loadPsql),
    commandModule(["feed"], async () => (await import("./features/feed/command.js")).registerFeed({ abandonReader })),
    commandModule(["migrate"], async () => (await import("./features/migration/command.js")).registerMigration),
    commandModule(["pooler"], async () => (await import("./features/pooler/command.js")).registerPooler()),
    commandModule(["demo"], async () => (await import("./commands/demo/command.js")).registerDemo),
  ],
);

const isLogBlocked = (await stderrWriterIfUsed()?.flush()) === false;
if (readerAbandoned || isLogBlocked) process.exit();

// A pager reads the rest of the output when its user scrolls.
if (!stoppedBySignal) await flushed(process.stdout);

// A connection attempt to a host that is down or frozen lasts minutes, and gRPC cannot cancel it. Exit without waiting.
// biome-ignore lint/style/noRestrictedGlobals: every command loads this file, and most need no periodic runner.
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
