import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { TLSSocket, type TLSSocketOptions } from "node:tls";
import { onTestFinished } from "vitest";
import { errorResponse, PASSWORD_REQUESTS } from "./recording_server.js";

export interface RecordedLogin {
  readonly tls: boolean;
  readonly startup: Readonly<Record<string, string>>;
  password: string | null;
}

/**
 * A fake PostgreSQL server on loopback that requests a cleartext password, records it and rejects it.
 * @param tls if omitted, the server declines TLS.
 */
export async function passwordServer(tls?: TLSSocketOptions, code = "28P01") {
  const logins: RecordedLogin[] = [];
  const serve = (socket: Socket) => {
    socket.on("error", () => undefined);
    socket.once("data", (bytes) => {
      const isSslRequest = bytes.length === 8;
      if (isSslRequest) {
        socket.write(tls === undefined ? "N" : "S");
        return serve(tls === undefined ? socket : new TLSSocket(socket, { ...tls, isServer: true }));
      }
      const pairs = [...bytes.toString("utf8", 8).matchAll(/([^\0]+)\0([^\0]*)\0/g)];
      const startup = Object.fromEntries(pairs.map(([, name, value]) => [name, value]));
      const login: RecordedLogin = { tls: socket instanceof TLSSocket, startup, password: null };
      logins.push(login);
      socket.write(PASSWORD_REQUESTS["a cleartext password"]);
      socket.once("data", (response) => {
        if (response.toString("latin1", 0, 1) === "p")
          login.password = response.toString("utf8", 5, response.length - 1);
        socket.end(errorResponse(code, "authentication failed"));
      });
    });
  };
  const server = createServer(serve).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const passwords = () => logins.flatMap(({ password }) => password ?? []);
  return { port: (server.address() as AddressInfo).port, logins, passwords };
}
