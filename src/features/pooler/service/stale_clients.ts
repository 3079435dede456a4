/**
 * Disconnects clients whose server has left the route without closing its connections. TCP keepalives do not suffice:
 * none are sent while data is unacknowledged, and the kernel of a frozen server responds to them.
 */
import { isIP } from "node:net";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { type Console, ensureCommand, poolOf, type Row } from "./console.js";
import type { Targets } from "./hosts_file.js";
import { NodeAddresses } from "./node_addresses.js";
import { type Scope, serversInUse } from "./pause.js";
import { probeServer } from "./server_probe.js";

/** Together with a failover, long enough for the recommended keepalives, which disturb no other client. */
const SILENT_MS = 3_500;
const PROBE_MS = 1_000;
const RETRY_MS = 100;

/** PgBouncer sets close_needed on server connections that no longer match its configuration. */
export async function staleServers(console: Console, scope: Scope): Promise<readonly Row[]> {
  return (await serversInUse(console, scope)).filter(({ close_needed }) => String(close_needed) !== "0");
}

/** @returns the clients that remain, because PgBouncer before 1.24 cannot disconnect a single one. */
export async function killClientsOf(console: Console, servers: readonly Row[]): Promise<readonly Row[]> {
  if (servers.length === 0) return [];
  const links = new Set(servers.map(({ link }) => link));
  const clients = (await console.query("SHOW CLIENTS")).filter(({ ptr }) => links.has(ptr));
  for (const { id } of clients)
    if (id !== undefined) await ensureCommand(console, `KILL_CLIENT ${String(id)}`, /client not found/);
  return clients.filter(({ id }) => id === undefined);
}

export function exceptOnePerPool(servers: readonly Row[]): readonly Row[] {
  const kept = new Map(servers.map((server) => [poolOf(server), server]));
  return servers.filter((server) => kept.get(poolOf(server)) !== server);
}

export const serverAddress = ({ addr, port }: Row): string => `${String(addr)}:${String(port)}`;

/** Finds the servers that are outside the route and do not respond. */
export class DeadServers {
  private readonly addresses = new NodeAddresses();
  private probing = new Set<string>();
  private readonly found: string[] = [];

  /** Probes in the background. @param servers rows of SHOW SERVERS. */
  probe(servers: readonly Row[], targets: Targets): void {
    const { probing } = this;
    for (const server of servers) {
      const address = serverAddress(server);
      if (probing.has(address) || isIP(String(server.addr)) === 0) continue;
      probing.add(address);
      void this.isDead(server, targets, () => probing !== this.probing).then((isDead) => {
        probing.delete(address);
        if (isDead && probing === this.probing) this.found.push(address);
      });
    }
  }

  /** The addresses found since the last call. */
  take(): readonly string[] {
    return this.found.splice(0);
  }

  /** Discards all probes and results. */
  reset(): void {
    this.probing = new Set();
    this.found.length = 0;
  }

  private async isDead({ addr, port }: Row, { leader, readers }: Targets, isObsolete: () => boolean): Promise<boolean> {
    const server = { host: String(addr), port: Number(port) };
    const routed = [leader, ...readers].map((each) => ({ ...each, node: each.host }));
    if ((await this.addresses.find(server, routed)) !== undefined) return false;
    const deadline = deadlineAfter(SILENT_MS);
    const timeoutMs = () => Math.max(RETRY_MS, Math.min(PROBE_MS, deadline.remainingMs()));
    const responds = async () => (await probeServer(server, null, timeoutMs())) === null;
    return !(await pollUntil(deadline, RETRY_MS, () => isObsolete() || responds()));
  }
}
