import { statSync } from "node:fs";
import type { Server } from "node:net";
import { Failure } from "../core/failure.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { formatHostPort } from "../platform/host_port.js";
import type { ChannelTarget } from "./channel.js";

/**
 * A loopback host binds only that address, so that a single-host cluster is not reachable from outside. Any other host
 * binds all interfaces, because it may be a name or an address that exists only outside a NAT.
 */
export function listenAddresses(host: string): string[] {
  if (host === "localhost") return ["127.0.0.1"];
  if (host === "::1" || /^127(\.\d{1,3}){3}$/.test(host)) return [host];
  return ["::", "0.0.0.0"];
}

export interface ListenAddress {
  readonly host: string;
  readonly port: number;
  /** An already listening server whose socket is taken over, for example one opened as root. */
  readonly open?: Server | null;
}

/** Resolves with the bound port, which differs from the requested one only if that is 0. */
export function listenOn(server: Server, { host, port, open }: ListenAddress): Promise<number> {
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

/** Listens on the first of the host's listen addresses that is available. */
export async function listenFirst(
  { host, port, open = null }: ListenAddress,
  listen: (target: ListenAddress) => Promise<number>,
): Promise<number> {
  let failure: unknown;
  for (const address of listenAddresses(host)) {
    try {
      return await listen({ host: address, port, open });
    } catch (error) {
      failure = error;
      // Try the next address only if IPv6 is unavailable.
      if (!/EAFNOSUPPORT|EADDRNOTAVAIL/.test(String(error))) break;
    }
  }
  throw failure;
}

/** Whether a server for this host is reachable only over loopback. */
export function isLocal(host: string): boolean {
  return !listenAddresses(host).includes("0.0.0.0");
}

/** Converts a failure to listen into an error with a hint. */
export function listenError(failure: unknown, host: string, port: number, self: NodeId): Error {
  const cause = failure instanceof Error ? failure.message : String(failure);
  if (cause.includes("EADDRINUSE")) {
    return new Failure("LISTEN_FAILED", `could not listen on port ${port} for ${self}: address already in use`, {
      hint: `stop the process that uses the port (possibly another sidecar of ${self}), or set another \`port\``,
      cause: failure,
    });
  }
  if (cause.includes("EACCES")) {
    return new Failure("LISTEN_FAILED", `could not listen on port ${port} for ${self}: permission denied`, {
      hint: "set a `port` above 1023",
      cause: failure,
    });
  }
  return new Failure("LISTEN_FAILED", `could not listen on ${formatHostPort(host, port)} for ${self}: ${cause}`, {
    hint: "check the node's `host` and `port`",
    cause: failure,
  });
}

/** Where a command connects to a sidecar. */
export interface SidecarLocation {
  readonly host: string;
  /** The node's `data_dir`, used to verify the owner of the listening process. */
  readonly dataDir?: string;
}

/**
 * The users that may own the server process. On loopback without TLS, another local user could listen on the port of a
 * stopped sidecar and direct clients to their own servers. A sidecar's user is the owner of its `data_dir`. If that
 * directory is inaccessible, any user is trusted.
 */
export function trustedServerUsers(
  host: string,
  dataDir: string | undefined,
): Pick<ChannelTarget, "fromOwnUser" | "sidecarUser"> {
  if (dataDir === undefined || !isLocal(host)) return {};
  try {
    const sidecarUser = statSync(dataDir, { throwIfNoEntry: false })?.uid;
    return sidecarUser === undefined ? { fromOwnUser: true } : { fromOwnUser: true, sidecarUser };
  } catch {
    return {};
  }
}
