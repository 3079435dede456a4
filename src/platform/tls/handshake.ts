/** Tries certificates with OpenSSL, which checks more than their signatures, such as the validity of every issuer. */
import { duplexPair } from "node:stream";
import { connect, createServer, type TLSSocket } from "node:tls";
import { errorMessage } from "../errors.js";

interface Pem {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/**
 * Performs a handshake in memory between two ends that both use these certificates.
 * @param isServer whether the certificate must also be accepted as a server's.
 * @returns OpenSSL's error, or undefined on success.
 */
export async function tryHandshake(pem: Pem, isServer: boolean): Promise<string | undefined> {
  const [clientEnd, serverEnd] = duplexPair();
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const fail = (error: unknown) => resolve(errorMessage(error));
  const options = { ...pem, minVersion: "TLSv1.3" } as const;
  try {
    createServer({ ...options, requestCert: true, rejectUnauthorized: false })
      .on("secureConnection", (socket: TLSSocket) => {
        socket.on("error", fail);
        resolve(socket.authorized ? undefined : String(socket.authorizationError));
      })
      .on("tlsClientError", fail)
      .emit("connection", serverEnd);
    const checkServerIdentity = () => undefined;
    connect({ ...options, socket: clientEnd, rejectUnauthorized: isServer, checkServerIdentity }).on("error", fail);
    return await promise;
  } catch (error) {
    return errorMessage(error);
  } finally {
    clientEnd.destroy();
    serverEnd.destroy();
  }
}
