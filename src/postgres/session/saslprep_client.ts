import { Client } from "pg";
import { isAscii } from "./saslprep.js";
import { hmac, scramKeys } from "./scram_verifier.js";

/** Internals of `pg` that its type declarations omit. */
interface ClientInternals {
  readonly password: unknown;
  readonly connection: { sendSCRAMClientFinalMessage(response: string): void };
  readonly saslSession: { readonly clientNonce: string; serverSignature: string };
  _handleAuthSASLContinue(message: ServerFirstMessage): Promise<void>;
}

interface ServerFirstMessage {
  readonly data: string;
}

const BASE = Client.prototype as unknown as ClientInternals;

/**
 * A client that normalizes its password as PostgreSQL does. `pg` also normalizes a password that SASLprep rejects, and
 * then cannot log in. It still validates the exchange here; only the proof and the expected signature are replaced.
 */
export class SaslPrepClient extends Client {
  protected _handleAuthSASLContinue(message: ServerFirstMessage): Promise<void> {
    const { password, connection, saslSession } = this as unknown as ClientInternals;
    if (typeof password === "string" && !isAscii(password)) {
      const send = connection.sendSCRAMClientFinalMessage.bind(connection);
      connection.sendSCRAMClientFinalMessage = (response) => {
        const withoutProof = response.slice(0, response.lastIndexOf(",p="));
        const exchange = `n=*,r=${saslSession.clientNonce},${message.data},${withoutProof}`;
        const { proof, serverSignature } = sign(password, message, exchange);
        saslSession.serverSignature = serverSignature;
        send(`${withoutProof},p=${proof}`);
      };
    }
    return BASE._handleAuthSASLContinue.call(this, message);
  }
}

/** RFC 5802, section 3. */
function sign(password: string, { data }: ServerFirstMessage, exchange: string) {
  const attributes = new Map(data.split(",").map((attribute) => [attribute[0], attribute.slice(2)]));
  const salt = Buffer.from(attributes.get("s") ?? "", "base64");
  const { clientKey, storedKey, serverKey } = scramKeys(password, Number(attributes.get("i")), salt);
  const signature = hmac(storedKey, exchange);
  return {
    proof: Buffer.from(clientKey.map((byte, index) => byte ^ signature.readUInt8(index))).toString("base64"),
    serverSignature: hmac(serverKey, exchange).toString("base64"),
  };
}
