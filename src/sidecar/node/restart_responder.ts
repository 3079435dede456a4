/**
 * A child process that answers health checks between two sidecars, so that a load balancer closes no session during a
 * planned restart: docs/development/leases.md#sidecar-restarts
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { unlinkSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import type { Server } from "node:net";
import { uptime } from "node:os";
import { join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { isLoopback } from "../../config/hosts.js";
import { childEnvironment } from "../../platform/child_environment.js";
import { hasCode } from "../../platform/errors.js";
import { abortAfter, deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { ProcessId } from "../../platform/proc_table.js";
import { findPortConflict } from "../../postgres/server/port_conflict.js";
import { HTTPS_REQUIRED, type Https, PROBE_PATHS, TLS_HANDSHAKE, TLS_OPTIONS } from "../http/https.js";
import type { HeldChecks } from "../http/listener.js";

const START_MS = 2_000;
const STOP_MS = 2_000;
const POLL_MS = 5;

/**
 * Self-contained, because an upgrade may have replaced the installed files. It exits when the next sidecar removes the
 * marker file, when the postmaster exits, or at the deadline. SIGUSR1 would otherwise start a debugger.
 */
const SCRIPT = `
const fs = require("node:fs"), http = require("node:http"), os = require("node:os");
process.on("SIGUSR1", () => {});
process.once("message", ({ passing, body, marker, postmaster, untilS, tls, required }, socket) => {
  const exitIfOver = () => {
    // Throws, and so exits, if the process no longer exists.
    const stat = fs.readFileSync("/proc/" + postmaster.pid + "/stat", "utf8").split(") ").pop().split(" ");
    const runs = stat[19] === postmaster.startTicks && !"ZX".includes(stat[0]);
    if (!runs || !fs.existsSync(marker) || os.uptime() >= untilS) process.exit();
  };
  setInterval(exitIfOver, 20);
  const protocol = http.createServer({ requireHostHeader: false }, ({ method, url, socket }, response) => {
    exitIfOver();
    const probeOnly = required && !socket.encrypted;
    if (probeOnly && !${JSON.stringify(PROBE_PATHS)}.includes(url.split("?")[0]))
      return response.writeHead(${HTTPS_REQUIRED.status}, { Connection: "close" }).end();
    const passes = passing.includes(url) && ["GET", "HEAD", "OPTIONS"].includes(method);
    response.statusCode = passes ? 200 : 503;
    response.setHeader("Content-Type", "application/json").setHeader("Connection", "close");
    response.end(method !== "GET" || probeOnly ? "" : passes ? body : '{"state":"unknown","error":"the sidecar is restarting"}');
  });
  const secure = tls && require("node:tls").createServer(tls, (client) => protocol.emit("connection", client));
  const server = require("node:net").createServer({ noDelay: true }, (client) => {
    setTimeout(() => client.destroy(), 5000);
    client.on("error", () => client.destroy()).once("data", (chunk) => {
      client.pause().unshift(chunk);
      if (secure && chunk[0] === ${TLS_HANDSHAKE}) return secure.emit("connection", client);
      protocol.emit("connection", client);
      client.resume();
    });
  });
  server.maxConnections = 128;
  server.listen(socket, () => process.send("listening"));
});
`;

export interface ResponderOptions extends Pick<HeldChecks, "passing" | "body"> {
  readonly https: Https | null;
  readonly postmaster: ProcessId;
  /** How long PostgreSQL may still run without a sidecar. */
  readonly forMs: number;
}

function markerPath({ data_dir }: Pick<NodeConfig, "data_dir">): string {
  return join(data_dir, "state", "restart_responder");
}

/** Resolves once the child accepts connections on this socket, which the caller then closes. */
export async function startResponder(
  node: Pick<NodeConfig, "data_dir">,
  socket: Server,
  { passing, body, postmaster, forMs, https }: ResponderOptions,
): Promise<void> {
  const [marker, untilS] = [markerPath(node), uptime() + forMs / 1000];
  await writeFile(marker, "", { mode: 0o600 });
  const child = spawn(process.execPath, ["-e", SCRIPT, "quorate-restart-responder"], {
    detached: true,
    cwd: "/",
    env: childEnvironment(process.env),
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  try {
    await once(child, "spawn");
    const tls = https?.certificate && { ...TLS_OPTIONS, cert: https.certificate.cert, key: https.certificate.key };
    child.send({ passing, body, marker, postmaster, untilS, tls, required: https?.required }, socket);
    await once(child, "message", { signal: abortAfter(START_MS) });
  } catch (error) {
    child.kill("SIGKILL");
    throw error;
  }
  if (child.connected) child.disconnect();
  child.unref();
}

/**
 * Ends the previous sidecar's responder, if any, and waits until the port is free.
 * @param asOwner runs a function as the user who owns the state directory.
 */
export async function stopResponder(
  node: Pick<NodeConfig, "data_dir" | "http">,
  host: string,
  asOwner = (run: () => void) => run(),
): Promise<void> {
  try {
    asOwner(() => unlinkSync(markerPath(node)));
  } catch (error) {
    if (hasCode(error, "ENOENT", "EACCES")) return;
    throw error;
  }
  const { port } = node.http;
  const isFree = async () => port === null || (await findPortConflict([host === "::" ? "*" : host], port)) === null;
  await pollUntil(deadlineAfter(STOP_MS), POLL_MS, isFree);
}

export function httpHost({ host, http }: NodeConfig): string {
  return http.host ?? (isLoopback(host) ? host : "::");
}
