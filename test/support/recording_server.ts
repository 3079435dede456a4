import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { onTestFinished } from "vitest";

/** Password request messages: https://www.postgresql.org/docs/current/protocol-message-formats.html */
export const PASSWORD_REQUESTS = {
  "a cleartext password": Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, 3]),
  "an MD5 password": Buffer.from([0x52, 0, 0, 0, 12, 0, 0, 0, 5, 1, 2, 3, 4]),
};
const SSL_REQUEST = 80877103;

/**
 * A fake PostgreSQL server that responds to each startup packet through a callback and records all bytes received.
 * @param path a Unix socket path; if omitted, the server listens on a loopback port.
 */
export async function recordingServer(respond: (startup: string) => Buffer, path?: string) {
  const received: Buffer[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (bytes: Buffer) => {
      received.push(bytes);
      if (bytes.length === 8 && bytes.readInt32BE(4) === SSL_REQUEST) socket.write("N");
      // A startup packet begins with its length, every other message with a type byte.
      else if (bytes[0] === 0) socket.write(respond(bytes.toString("latin1")));
    });
  });
  if (path === undefined) server.listen(0, "127.0.0.1");
  else server.listen(path);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const port = path === undefined ? (server.address() as AddressInfo).port : 0;
  return { port, received: () => Buffer.concat(received).toString("latin1") };
}

export function errorResponse(code: string, text: string): Buffer {
  const body = Buffer.from(`SFATAL\0VFATAL\0C${code}\0M${text}\0\0`);
  const head = Buffer.from([0x45, 0, 0, 0, 0]);
  head.writeInt32BE(4 + body.length, 1);
  return Buffer.concat([head, body]);
}
