import { createServer, type ListenOptions } from "node:net";
import { hasCode } from "../../platform/errors.js";

/** The addresses of `listen_addresses = '*'`. PostgreSQL starts if it can bind either. */
const ALL: readonly ListenOptions[] = [{ host: "0.0.0.0" }, { host: "::", ipv6Only: true }];

/**
 * Returns an error message if the port is in use on any of the addresses, or null. Checked before each start, because
 * PostgreSQL starts even if it can bind only some addresses, leaving it unreachable for some nodes or clients.
 */
export async function portTaken(addresses: readonly string[], port: number): Promise<string | null> {
  for (const address of addresses) {
    const places: readonly ListenOptions[] = address === "*" ? ALL : [{ host: address }];
    for (const place of places) if (await isTaken({ ...place, port })) return taken(port, place.host ?? address);
  }
  return null;
}

function taken(port: number, host: string): string {
  return `port ${port} is already in use on ${host}. Hint: find the process with ss -ltnp 'sport = :${port}'. If it is the distribution's PostgreSQL, run systemctl disable --now postgresql; otherwise change postgres.port.`;
}

/** Binds the port briefly, which is the only reliable test. PostgreSQL itself reports other address errors. */
function isTaken(place: ListenOptions): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error) => resolve(hasCode(error, "EADDRINUSE")));
    server.listen({ ...place, exclusive: true }, () => server.close(() => resolve(false)));
  });
}
