import { type ChildProcess, fork, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { BackupSource, StartBackup } from "../../../../src/postgres/clone/base_backup_protocol.js";
import { servedCluster } from "../../cli/served_cluster.js";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..");
/** By default, Node.js uses the same debugger port for every process. */
const FREE_PORT = "--inspect-port=0";
/** Sends the signal before any Quorate module is loaded, and waits until the debugger is listening. */
const EARLY_SIGNAL = `data:text/javascript,${encodeURIComponent(`
import inspector from "node:inspector";
process.kill(process.pid, "SIGUSR1");
while (inspector.url() === undefined) await new Promise((done) => setTimeout(done, 5));
`)}`;

interface CapturedProcess {
  readonly child: ChildProcess;
  /** The standard error output so far. */
  readonly output: () => string;
}

function captureStderr(child: ChildProcess): CapturedProcess {
  let output = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  onTestFinished(async () => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  });
  return { child, output: () => output };
}

/** Starts a long-running command and waits for its first output. */
async function startCommand(...options: readonly string[]): Promise<CapturedProcess> {
  const { file } = await servedCluster();
  const args = [FREE_PORT, ...options, join(ROOT, "bin", "quorate.js"), "watch", "-c", file];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  const running = captureStderr(child);
  await once(child.stdout, "data");
  return running;
}

function acceptsConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
    socket.once("connect", () => socket.destroy());
  });
}

/** The fields of the request that the child reads before it connects. */
function cloneFrom(port: number): Partial<StartBackup> {
  const source: BackupSource = { host: "127.0.0.1", port, user: "nobody", password: null };
  return { source, applicationName: "test", connectTimeoutMs: 60_000, identity: null };
}

describe("SIGUSR1", () => {
  test("logs a line to standard error and does not start the debugger", async () => {
    const { child, output } = await startCommand();
    const lines = () => output().match(/^.*SIGUSR1.*$/gm)?.length;
    for (const times of [1, 2]) {
      child.kill("SIGUSR1");
      await expect.poll(lines).toBe(times);
    }
    expect(output()).not.toContain("Debugger");
    expect(child.exitCode ?? child.signalCode).toBe(null);
  });

  test("closes the debugger if the signal arrived before Quorate was loaded", async () => {
    const { output } = await startCommand("--import", EARLY_SIGNAL);
    const [, port = ""] = /^Debugger listening on ws:\/\/127\.0\.0\.1:(\d+)\//m.exec(output()) ?? [];
    expect(port).not.toBe("");
    await expect.poll(() => acceptsConnections(Number(port))).toBe(false);
  });

  test("writes a line to the sidecar's log when sent to the base backup process", async () => {
    const source = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void source.close());
    await once(source, "listening");
    const script = join(ROOT, "dist", "base_backup_child.js");
    const { child, output } = captureStderr(fork(script, [], { execArgv: [FREE_PORT], silent: true }));
    child.send(cloneFrom((source.address() as AddressInfo).port));
    await once(source, "connection");
    child.kill("SIGUSR1");
    await expect.poll(output).toMatch(/^{"level":"info","time":"[^"]+Z","msg":"[^"]*SIGUSR1[^"]*"}\n$/);
  });
});
