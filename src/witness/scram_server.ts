import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { hmac, scramVerifier } from "../postgres/session/scram_verifier.js";

const ITERATIONS = 4096;
const NONCE_BYTES = 18;
const PLAIN = "SCRAM-SHA-256";
const PLUS = "SCRAM-SHA-256-PLUS";

/** The server side of SCRAM-SHA-256 for a single role with a known password. RFC 5802, RFC 7677 */
export class ScramServer {
  private readonly storedKey: Buffer;
  private readonly serverKey: Buffer;
  private readonly salt = randomBytes(16);
  private exchange = { clientFirst: "", serverFirst: "", nonce: "", binding: "" };

  /** @param bindingData of the certificate on this connection, or null if channel binding is unavailable. */
  constructor(
    password: string,
    private readonly bindingData: Buffer | null,
  ) {
    const [, , keys = ""] = scramVerifier(password, ITERATIONS, this.salt).split("$");
    const [stored = "", server = ""] = keys.split(":");
    this.storedKey = Buffer.from(stored, "base64");
    this.serverKey = Buffer.from(server, "base64");
  }

  get mechanisms(): readonly string[] {
    return this.bindingData === null ? [PLAIN] : [PLUS, PLAIN];
  }

  /** @returns the server-first-message, or null if the client's message is malformed. */
  first(mechanism: string, message: string): string | null {
    const [, header = "", flag = "", clientFirst = "", clientNonce] =
      /^(([^,]+),[^,]*,)(n=[^,]*,r=([^,]+).*)$/.exec(message) ?? [];
    // `y` means that the client supports channel binding but saw no offer, so an offer was removed on the way.
    const flags = mechanism === PLUS ? ["p=tls-server-end-point"] : this.bindingData === null ? ["n", "y"] : ["n"];
    if (clientNonce === undefined || !this.mechanisms.includes(mechanism) || !flags.includes(flag)) return null;
    const data = mechanism === PLUS && this.bindingData !== null ? [this.bindingData] : [];
    const binding = Buffer.concat([Buffer.from(header), ...data]).toString("base64");
    const nonce = clientNonce + randomBytes(NONCE_BYTES).toString("base64");
    const serverFirst = `r=${nonce},s=${this.salt.toString("base64")},i=${ITERATIONS}`;
    this.exchange = { clientFirst, serverFirst, nonce, binding };
    return serverFirst;
  }

  /** @returns the server-final-message, or null if authentication fails. */
  final(message: string): string | null {
    const [, withoutProof = "", binding, nonce, proof = ""] = /^(c=([^,]*),r=([^,]*).*),p=([^,]+)$/.exec(message) ?? [];
    const { clientFirst, serverFirst, nonce: expected } = this.exchange;
    if (nonce === undefined || expected === "" || nonce !== expected || binding !== this.exchange.binding) return null;
    const text = `${clientFirst},${serverFirst},${withoutProof}`;
    const signature = hmac(this.storedKey, text);
    const clientProof = Buffer.from(proof, "base64");
    if (clientProof.length !== signature.length) return null;
    const clientKey = Buffer.from(clientProof.map((byte, index) => byte ^ (signature[index] ?? 0)));
    if (!timingSafeEqual(createHash("sha256").update(clientKey).digest(), this.storedKey)) return null;
    return `v=${hmac(this.serverKey, text).toString("base64")}`;
  }
}
