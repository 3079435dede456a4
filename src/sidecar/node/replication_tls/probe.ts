/** Determines what this node's own replication port offers, by a TLS handshake as a client. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import { connect as connectTls, type DetailedPeerCertificate, type TLSSocket } from "node:tls";
import type { TlsOffer } from "../../../core/messages/replication_tls.js";
import { abortAfter } from "../../../platform/polling.js";
import { channelBindingData } from "../../../platform/tls/channel_binding.js";

const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");
const TIMEOUT_MS = 2_000;
/** The other nodes stop checking a certificate against the CA this long before it expires, so that it stays usable. */
export const EXPIRY_MARGIN_MS = 300_000;

/**
 * @param ca the cluster's CA certificates.
 * @throws if the server does not respond.
 */
export async function probeTls(address: { readonly host: string; readonly port: number }, ca: string) {
  const socket = connect(address);
  // The first step that waits reports an error. A later one must not terminate the sidecar.
  socket.on("error", () => undefined);
  const signal = abortAfter(TIMEOUT_MS);
  // Also closes the connection to a server that never closes its end.
  signal.addEventListener("abort", () => socket.destroy(), { once: true });
  await once(socket, "connect", { signal });
  socket.write(SSL_REQUEST);
  const [response] = (await once(socket, "data", { signal })) as [Buffer];
  const answer = response.toString("latin1");
  if (answer === "S")
    return inspect(connectTls({ socket, ca, rejectUnauthorized: false, checkServerIdentity: () => undefined }), signal);
  socket.end();
  if (answer === "N") return "off";
  throw new Error(`unexpected response to a TLS request: ${JSON.stringify(answer.slice(0, 100))}`);
}

async function inspect(socket: TLSSocket, signal: AbortSignal): Promise<TlsOffer> {
  socket.on("error", () => undefined);
  try {
    await once(socket, "secureConnect", { signal });
  } catch (error) {
    // The server allows no protocol version or cipher that a sidecar supports.
    if (/^(ERR_SSL_|EPROTO$)/.test((error as NodeJS.ErrnoException).code ?? "")) return "off";
    throw error;
  }
  const certificate = socket.getPeerCertificate(true);
  const isTrusted = socket.authorized && expiryOfChain(certificate) > Date.now() + EXPIRY_MARGIN_MS;
  // PostgreSQL logs an error unless the TLS session is closed properly.
  socket.resume().end();
  if (channelBindingData(new X509Certificate(certificate.raw)) === null) return isTrusted ? "ca" : "unverified";
  return isTrusted ? "ca_and_channel_binding" : "channel_binding";
}

function expiryOfChain(leaf: DetailedPeerCertificate): number {
  // A root certificate is its own issuer. A set also iterates over the elements that are added meanwhile.
  const chain = new Set([leaf]);
  for (const { issuerCertificate } of chain) if (issuerCertificate !== undefined) chain.add(issuerCertificate);
  return Math.min(...[...chain].map(({ valid_to }) => Date.parse(valid_to)));
}
