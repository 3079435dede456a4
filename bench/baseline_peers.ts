import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import type { NodePlan } from "../src/local_cluster/plan.js";
import type { BaselineConfig } from "./baseline_peer.js";

const SCRIPT = fileURLToPath(new URL("./baseline_peer.ts", import.meta.url));
const HOST = "127.0.0.1";

/** Starts a baseline process for each node. They exit when the signal aborts or this process exits. */
export async function startBaselinePeers(nodes: readonly NodePlan[], signal: AbortSignal): Promise<readonly number[]> {
  const started = nodes.map(() => fork(SCRIPT, { signal, stdio: ["ignore", "inherit", "inherit", "ipc"] }));
  // Aborting a child emits an error event.
  for (const child of started) child.on("error", () => undefined);
  const ports = await Promise.all(started.map((child) => portOf(child, signal)));
  for (const [index, child] of started.entries()) {
    const leads = index === 0;
    const config: BaselineConfig = {
      isLeader: leads,
      ports: leads ? ports.slice(1) : ports.slice(0, 1),
      postgres: { host: HOST, port: nodes[index]?.pgPort ?? 0 },
    };
    child.send(config);
  }
  return started.flatMap(({ pid }) => (pid === undefined ? [] : [pid]));
}

async function portOf(child: ChildProcess, signal: AbortSignal): Promise<number> {
  const exited = once(child, "exit", { signal }).then(([code]) => {
    throw new Error(`a baseline process exited with code ${code}`);
  });
  const [port] = (await Promise.race([once(child, "message", { signal }), exited])) as [number];
  // The process is expected to exit when the benchmark ends.
  exited.catch(() => undefined);
  return port;
}
