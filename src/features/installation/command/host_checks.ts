/** Checks that a node can run on this host. Nothing here changes the host. */

import { createServer, isIP } from "node:net";
import { join } from "node:path";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { type ClusterConfig, hasCommitGuard, type NodeConfig, postgresDirOf } from "../../../config/cluster_config.js";
import { isLoopback, isOnThisHost } from "../../../config/hosts.js";
import { errorCodeOf, type FailureOptions, withHint } from "../../../core/failure.js";
import { errorMessage, hasCode } from "../../../platform/errors.js";
import { exists } from "../../../platform/exists.js";
import { hostResolver } from "../../../platform/host_resolver.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import { type SetupHost, unitProperty } from "./host.js";

const refused = (code: string, message: string, options?: FailureOptions) =>
  new CommandFailed(EXIT.refused, code, message, options);

/**
 * Rejects the bundle of another host. Returns a warning if no node has an address of this host, as behind NAT.
 * @param localNames the names and addresses of this host.
 */
export async function checkAddress(
  { nodes }: ClusterConfig,
  node: NodeConfig,
  localNames: readonly string[],
): Promise<string | null> {
  const isLocal = async ({ host }: NodeConfig) =>
    isOnThisHost(host, localNames) || (await addressesOf(host)).some((address) => isOnThisHost(address, localNames));
  if (await isLocal(node)) return null;
  for (const other of nodes)
    if (await isLocal(other))
      throw refused(
        "wrong_host",
        `the bundle is for ${node.id} on ${node.host}, but this is the host of ${other.id} (${other.host})`,
        { hint: `use the bundle of ${other.id}` },
      );
  return withHint(`${node.host} is not an address of this host`, "check that the other nodes reach this host at it");
}

/** A name that does not resolve has no addresses, which `checkAddress` reports. */
async function addressesOf(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [];
  return hostResolver.resolve(host).catch(() => []);
}

export async function requirePostgres(host: SetupHost, node: NodeConfig): ReturnType<SetupHost["findPostgres"]> {
  return host.findPostgres(node).catch((error: unknown) => {
    throw refused(errorCodeOf(error, "postgres_not_installed"), errorMessage(error));
  });
}

/** Returns a warning if the configuration enables the commit guard, and no module works with these binaries. */
export async function checkCommitGuard(host: SetupHost, node: NodeConfig, binDir: string): Promise<string | null> {
  if (!hasCommitGuard(node)) return null;
  const { ok, stderr } = await host.testCommitGuard(binDir);
  if (ok) return null;
  return withHint(
    `${stderr.split("\n")[0]}. A bootstrap waits for the module`,
    `build it with quorate commit-guard install --bin-dir ${shellQuote(binDir)}`,
    "open",
  );
}

/** Binds the port briefly, on the addresses on which the node will listen. */
export function isPortInUse({ host }: NodeConfig, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error) => resolve(hasCode(error, "EADDRINUSE")));
    server.listen({ port, exclusive: true, ...(isLoopback(host) ? { host } : {}) }, () =>
      server.close(() => resolve(false)),
    );
  });
}

export function portInUse(port: number, key: string): CommandFailed {
  return refused("port_in_use", `port ${port} is already in use`, {
    hint:
      `find the process with ss -ltnp 'sport = :${port}' and stop it, or set another ${key} in the ` +
      "configuration of all hosts",
  });
}

/**
 * Requires that the node's ports are free, or that an unused PostgreSQL service holds `postgres.port` and may be
 * disabled. Returns the unit of that service, or null.
 * @param binDir null for a witness.
 */
export async function checkPorts(
  host: SetupHost,
  node: NodeConfig,
  binDir: string | null,
  mayDisable: boolean,
): Promise<string | null> {
  if (await isPortInUse(node, node.port)) throw portInUse(node.port, "port");
  if (node.http.port !== null && (await isPortInUse(node, node.http.port)))
    throw portInUse(node.http.port, "http.port");
  const { port } = node.postgres;
  // A server that runs on the node's own data is about to be adopted, and keeps its port.
  if (!(await isPortInUse(node, port)) || (await exists(join(postgresDirOf(node), "postmaster.pid")))) return null;
  const service = await findPostgresService(host, binDir === null ? "psql" : join(binDir, "psql"), port);
  if (service === null) throw portInUse(port, "postgres.port");
  const problem = `port ${port} is already in use by ${service.unit}`;
  if (!service.unused)
    throw refused("postgres_has_data", `${problem}, which has databases, tables, roles or clients`, {
      hint:
        "to keep its data, convert it as described in docs/installation/converting.md. Otherwise run " +
        `systemctl mask --now ${service.unit}, or set another postgres.port`,
    });
  if (mayDisable) return service.unit;
  throw refused("postgres_running", `${problem}, an empty PostgreSQL cluster`, {
    hint: "add --disable-postgresql to stop and mask that service; its files are kept",
  });
}

/** Returns the postmaster's PID, and whether the cluster is as initdb left it. 16384 is FirstNormalObjectId. */
export const INSPECT_SQL = `SELECT split_part(pg_read_file('postmaster.pid'), chr(10), 1), NOT (pg_is_in_recovery()
  OR EXISTS (SELECT FROM pg_database WHERE oid >= 16384) OR EXISTS (SELECT FROM pg_roles WHERE oid >= 16384)
  OR EXISTS (SELECT FROM pg_class WHERE oid >= 16384) OR EXISTS (SELECT FROM pg_proc WHERE oid >= 16384)
  OR EXISTS (SELECT FROM pg_largeobject_metadata) OR EXISTS (SELECT FROM pg_replication_slots)
  OR EXISTS (SELECT FROM pg_stat_activity WHERE client_port IS NOT NULL AND pid <> pg_backend_pid()))`;

/**
 * Finds the service of the server on this port. A unit's name proves nothing, so its main process must be the
 * postmaster that responded. Null if the server cannot be inspected, or is not a distribution's service.
 */
async function findPostgresService(
  host: SetupHost,
  psql: string,
  port: number,
): Promise<{ readonly unit: string; readonly unused: boolean } | null> {
  // Only the distribution's socket directory: any user could have created a socket in /tmp.
  const server = `host=/var/run/postgresql port=${port} dbname=postgres connect_timeout=10 options=-csearch_path=`;
  const inspected = await host.run("runuser", ["-u", "postgres", "--", psql, "-XAtw", "-c", INSPECT_SQL, server]);
  const [, pid, unused] = /^(\d+)\|([tf])$/.exec(inspected.stdout) ?? [];
  if (!inspected.ok || pid === undefined) return null;
  const list = ["list-units", "--type=service", "--state=running", "--plain", "--no-legend", "postgresql*"];
  const units = (await host.run("systemctl", list)).stdout.match(/^postgresql\S*/gm) ?? [];
  for (const unit of units)
    if ((await unitProperty(host, unit, "MainPID")) === pid) return { unit, unused: unused === "t" };
  return null;
}

/** Warns about a PostgreSQL service that was stopped but not disabled, and could take the port at the next boot. */
export async function checkStoppedPostgres(host: SetupHost, { postgres }: NodeConfig): Promise<string | null> {
  const isEnabled = async (unit: string) => (await unitProperty(host, unit, "UnitFileState"))?.startsWith("enabled");
  const list = ["list-units", "--all", "--type=service", "--state=inactive,failed", "--plain", "--no-legend"];
  const stopped = (await host.run("systemctl", [...list, "postgresql*"])).stdout.match(/^postgresql\S*/gm) ?? [];
  for (const unit of stopped) {
    // Debian's instances are started by postgresql.service, and cannot be disabled individually.
    const isInstance = unit.includes("@");
    if (!(await isEnabled(unit)) || (isInstance && !(await isEnabled("postgresql.service")))) continue;
    return withHint(
      `${unit} is stopped but enabled, and may take port ${postgres.port} at the next boot`,
      `run systemctl ${isInstance ? "mask" : "disable"} ${unit}`,
      "open",
    );
  }
  return null;
}
