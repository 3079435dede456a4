import { statSync } from "node:fs";
import type { Server } from "node:net";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { authority, type Place } from "./channel.js";

/**
 * A loopback host is bound alone, so that a cluster on one machine is not reachable from outside. For any other host
 * all interfaces are bound, since it may be a name, or an address that exists only outside a NAT.
 */
export function listenAddresses(host: string): string[] {
  if (host === "localhost") return ["127.0.0.1"];
  if (host === "::1" || /^127(\.\d{1,3}){3}$/.test(host)) return [host];
  return ["::", "0.0.0.0"];
}

export interface ListenPlace {
  readonly host: string;
  readonly port: number;
  /** A server that listens there already, and hands its socket over: root may have opened it. */
  readonly open?: Server | null;
}

/** Resolves with the port, which is the given one unless that is 0. */
export function listenOn(server: Server, { host, port, open }: ListenPlace): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    const listening = () => {
      server.off("error", reject);
      const bound = server.address();
      resolve(typeof bound === "object" && bound !== null ? bound.port : port);
    };
    if (open == null) server.listen(port, host, listening);
    else server.listen(open, listening);
  });
}

/** Listens at the first address of this host that the machine has. */
export async function listenFirst(
  { host, port, open = null }: ListenPlace,
  listen: (place: ListenPlace) => Promise<number>,
): Promise<number> {
  let fault: unknown;
  for (const address of listenAddresses(host)) {
    try {
      return await listen({ host: address, port, open });
    } catch (error) {
      fault = error;
      // Only a machine without IPv6 is a reason to try the next address.
      if (!/EAFNOSUPPORT|EADDRNOTAVAIL/.test(String(error))) break;
    }
  }
  throw fault;
}

/** Whether only this machine reaches what listens there. */
export function isLocal(host: string): boolean {
  return !listenAddresses(host).includes("0.0.0.0");
}

/** Why the sidecar cannot listen, and what to do about it. */
export function listenError(fault: unknown, host: string, port: number, self: NodeId): Error {
  const cause = fault instanceof Error ? fault.message : String(fault);
  if (cause.includes("EADDRINUSE")) {
    return new Error(
      `port ${port} is in use, ${self} cannot listen on it: stop what listens there (another sidecar of ${self}?) or set another \`port\``,
      { cause: fault },
    );
  }
  if (cause.includes("EACCES")) {
    return new Error(`${self} may not listen on port ${port}: set a \`port\` above 1023`, { cause: fault });
  }
  return new Error(`${self} cannot listen on ${authority(host, port)}: ${cause}; check its \`host\` and \`port\``, {
    cause: fault,
  });
}

/** Where a command finds a sidecar. */
export interface SidecarPlace {
  readonly host: string;
  /** The `data_dir` of the node, for a command that looks who listens. */
  readonly dataDir?: string;
}

/**
 * On loopback without TLS another user of the machine could listen in the place of a sidecar that is down, and tell of servers of
 * its own. The user of a sidecar owns its `data_dir`. Where a command may not see that, it believes everybody.
 */
export function whoMayTake(host: string, dataDir: string | undefined): Pick<Place, "fromOwnUser" | "sidecarUser"> {
  if (dataDir === undefined || !isLocal(host)) return {};
  try {
    const sidecarUser = statSync(dataDir, { throwIfNoEntry: false })?.uid;
    return sidecarUser === undefined ? { fromOwnUser: true } : { fromOwnUser: true, sidecarUser };
  } catch {
    return {};
  }
}
