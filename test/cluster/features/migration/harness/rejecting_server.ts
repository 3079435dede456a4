import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { onTestFinished } from "vitest";

/** The length of an SSLRequest or a GSSENCRequest. */
const ENCRYPTION_REQUEST_BYTES = 8;

function rejection(): Buffer {
  const fields = "SFATAL\0C28000\0Mpg_hba.conf rejects connection\0\0";
  const message = Buffer.from(`E0000${fields}`);
  message.writeInt32BE(message.length - 1, 1);
  return message;
}

/**
 * Rejects all logins like a node that does not accept clients yet, and stops listening after `count` logins of `role`.
 * @returns its port on 127.0.0.1.
 */
export async function rejectClientsUntil(role: string, count: number): Promise<number> {
  let rejected = 0;
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy());
    socket.on("data", (packet: Buffer) => {
      if (packet.length === ENCRYPTION_REQUEST_BYTES) return void socket.write("N");
      if (packet.includes(`user\0${role}\0`) && ++rejected === count) server.close();
      socket.end(rejection());
    });
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
