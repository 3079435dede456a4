import { createServer, type ListenOptions } from "node:net";
import { withHint } from "../../core/failure.js";
import { inKubernetes } from "../../platform/deployment.js";
import { hasCode } from "../../platform/errors.js";

/** The addresses of `listen_addresses = '*'`. PostgreSQL starts if it can bind either. */
const WILDCARD_ADDRESSES: readonly ListenOptions[] = [{ host: "0.0.0.0" }, { host: "::", ipv6Only: true }];

/**
 * Returns an error message if the port is in use on any of the addresses, or null. Checked before each start, because
 * PostgreSQL starts even if it can bind only some addresses, leaving it unreachable for some nodes or clients.
 */
export async function findPortConflict(addresses: readonly string[], port: number): Promise<string | null> {
  for (const address of addresses) {
    const endpoints: readonly ListenOptions[] = address === "*" ? WILDCARD_ADDRESSES : [{ host: address }];
    for (const endpoint of endpoints)
      if (await isPortInUse({ ...endpoint, port })) return portInUseMessage(port, endpoint.host ?? address);
  }
  return null;
}

function portInUseMessage(port: number, host: string): string {
  if (inKubernetes())
    return withHint(
      `port ${port} is already in use on ${host}`,
      "check the pod's other containers, or change postgres.port",
    );
  return withHint(
    `port ${port} is already in use on ${host}`,
    `find the process with ss -ltnp 'sport = :${port}'. If it is the distribution's PostgreSQL, run systemctl ` +
      "disable --now postgresql; otherwise change postgres.port",
  );
}

/** Binds the port briefly, which is the only reliable test. PostgreSQL itself reports other address errors. */
function isPortInUse(endpoint: ListenOptions): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error) => resolve(hasCode(error, "EADDRINUSE")));
    server.listen({ ...endpoint, exclusive: true }, () => server.close(() => resolve(false)));
  });
}
