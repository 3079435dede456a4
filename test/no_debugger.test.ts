import { type ChildProcess, fork, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { BackupSource, StartBackup } from "../src/postgres/clone/base_backup_protocol.js";
import { servedCluster } from "./cli/served_cluster.js";

const ROOT = join(import.meta.dirname, "..");
/** Node would take the same port for the debugger of each process. */
const FREE_PORT = "--inspect-port=0";
/** Sends the signal before any file of ours is loaded, and waits until the debugger is open. */
const EARLY_SIGNAL = `data:text/javascript,${encodeURIComponent(`
import inspector from "node:inspector";
process.kill(process.pid, "SIGUSR1");
while (inspector.url() === undefined) await new Promise((done) => setTimeout(done, 5));
`)}`;

interface Watched {
  readonly child: ChildProcess;
  /** All that it has written to standard error. */
  readonly said: () => string;
}

function watched(child: ChildProcess): Watched {
  let said = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    said += text;
  });
  onTestFinished(async () => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  });
  return { child, said: () => said };
}

/** A command that goes on until it is ended, and has begun. */
async function command(...options: readonly string[]): Promise<Watched> {
  const { file } = await servedCluster();
  const args = [FREE_PORT, ...options, join(ROOT, "bin", "quorate.js"), "watch", "-c", file];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  const running = watched(child);
  await once(child.stdout, "data");
  return running;
}

function takesConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
    socket.once("connect", () => socket.destroy());
  });
}

/** As much of an order as the child reads before it connects. */
function cloneFrom(port: number): Partial<StartBackup> {
  const source: BackupSource = { host: "127.0.0.1", port, user: "nobody", password: null };
  return { source, applicationName: "test", connectTimeoutMs: 60_000, identity: null };
}

describe("SIGUSR1", () => {
  test("is a line on standard error, and opens no debugger", async () => {
    const { child, said } = await command();
    const lines = () => said().match(/^.*SIGUSR1.*$/gm)?.length;
    for (const times of [1, 2]) {
      child.kill("SIGUSR1");
      await expect.poll(lines).toBe(times);
    }
    expect(said()).not.toContain("Debugger");
    expect(child.exitCode ?? child.signalCode).toBe(null);
  });

  test("that came before our first line: the debugger is shut again", async () => {
    const { said } = await command("--import", EARLY_SIGNAL);
    const [, port = ""] = /^Debugger listening on ws:\/\/127\.0\.0\.1:(\d+)\//m.exec(said()) ?? [];
    expect(port).not.toBe("");
    await expect.poll(() => takesConnections(Number(port))).toBe(false);
  });

  test("to the child that writes a clone is a line in the sidecar's log", async () => {
    const source = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void source.close());
    await once(source, "listening");
    const program = join(ROOT, "dist", "base_backup_child.js");
    const { child, said } = watched(fork(program, [], { execArgv: [FREE_PORT], silent: true }));
    child.send(cloneFrom((source.address() as AddressInfo).port));
    await once(source, "connection");
    child.kill("SIGUSR1");
    await expect.poll(said).toMatch(/^{"level":"info","time":"[^"]+Z","msg":"[^"]*SIGUSR1[^"]*"}\n$/);
  });
});
