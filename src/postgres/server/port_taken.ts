import { createServer, type ListenOptions } from "node:net";
import { hasCode } from "../../platform/errors.js";

/** The addresses of `listen_addresses = '*'`. Postgres starts if it gets one of the two. */
const ALL: readonly ListenOptions[] = [{ host: "0.0.0.0" }, { host: "::", ipv6Only: true }];

/**
 * Why Postgres could not listen on all of these addresses; null: it can. The sidecar asks before each start, since
 * Postgres starts if it gets only some of its addresses. Some nodes or clients could then not reach this leader.
 */
export async function portTaken(addresses: readonly string[], port: number): Promise<string | null> {
  for (const address of addresses) {
    const places: readonly ListenOptions[] = address === "*" ? ALL : [{ host: address }];
    for (const place of places) if (await isTaken({ ...place, port })) return taken(port, place.host ?? address);
  }
  return null;
}

function taken(port: number, host: string): string {
  return (
    `port ${port} is taken at ${host}: another program listens there (ss -ltnp 'sport = :${port}'), ` +
    "perhaps the distribution's own Postgres: systemctl disable --now postgresql; or set another postgres.port"
  );
}

/** Binds the port for a moment, as the only way to know. Postgres itself reports any other fault of an address. */
function isTaken(place: ListenOptions): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error) => resolve(hasCode(error, "EADDRINUSE")));
    server.listen({ ...place, exclusive: true }, () => server.close(() => resolve(false)));
  });
}
