import { spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { findBinary } from "../../../src/local_cluster/pgbouncer.js";
import { HOST, type NodePlan } from "../../../src/local_cluster/plan.js";
import { tempDir } from "../../support/temp_dir.js";

/** Returns null if HAProxy is not installed. */
export const findHaproxy = (): string | null => findBinary("haproxy");

/** Patroni's published HAProxy configuration, with only the addresses filled in. */
export function haproxyConfig(nodes: readonly NodePlan[], primaryPort: number, replicasPort: number): string {
  const listen = (name: string, port: number, path: string) => `
listen ${name}
    bind ${HOST}:${port}
    option httpchk OPTIONS ${path}
    http-check expect status 200
    default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
${nodes.map(({ id, pgPort, httpPort }) => `    server ${id} ${HOST}:${pgPort} maxconn 100 check port ${httpPort}`).join("\n")}
`;
  return `global
    maxconn 100

defaults
    log global
    mode tcp
    retries 2
    timeout client 30m
    timeout connect 4s
    timeout server 30m
    timeout check 5s
${listen("primary", primaryPort, "/primary")}${listen("replicas", replicasPort, "/replica")}`;
}

/** Runs HAProxy in the foreground until the test ends. */
export async function startHaproxy(binary: string, nodes: readonly NodePlan[]) {
  const [primary = 0, replicas = 0] = await freePorts(2);
  await runHaproxy(binary, haproxyConfig(nodes, primary, replicas));
  return { primary, replicas };
}

export async function runHaproxy(binary: string, config: string): Promise<void> {
  const file = join(await tempDir(), "haproxy.cfg");
  await writeFile(file, config);
  runUntilTestEnds(binary, ["-f", file, "-db"]);
}

export function runUntilTestEnds(binary: string, args: readonly string[]): void {
  const child = spawn(binary, args, { stdio: "ignore" });
  const exited = new Promise((resolve) => child.once("exit", resolve));
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
}
