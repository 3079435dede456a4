/** Channel binding of type tls-server-end-point, which ties SCRAM authentication to a certificate. RFC 5929 */
import { createHash, type X509Certificate } from "node:crypto";

/**
 * The hash function for each signature algorithm, as a pattern for its DER encoding: RSA, ECDSA, and the first
 * parameter of RSASSA-PSS. SHA-256 replaces SHA-1.
 */
const HASHES: readonly (readonly [RegExp, string])[] = [
  [/2a864886f70d0101(05|0b)|2a8648ce3d04(01|0302)|2a864886f70d01010a.{16}608648016503040201/, "sha256"],
  [/2a864886f70d01010c|2a8648ce3d040303|2a864886f70d01010a.{16}608648016503040202/, "sha384"],
  [/2a864886f70d01010d|2a8648ce3d040304|2a864886f70d01010a.{16}608648016503040203/, "sha512"],
];

/** Returns null if the signature algorithm has no such hash function, as with Ed25519. */
export function channelBindingData({ raw }: X509Certificate): Buffer | null {
  const signed = element(raw, element(raw, 0).from);
  const algorithm = element(raw, signed.to);
  const encoded = raw.toString("hex", algorithm.from, algorithm.to);
  const hash = HASHES.find(([pattern]) => pattern.test(encoded))?.[1];
  return hash === undefined ? null : createHash(hash).update(raw).digest();
}

/** Returns the extent of the content of the DER element at this offset. */
function element(der: Buffer, offset: number): { readonly from: number; readonly to: number } {
  const first = der.readUInt8(offset + 1);
  const lengthBytes = first < 0x80 ? 0 : first - 0x80;
  const from = offset + 2 + lengthBytes;
  return { from, to: from + (lengthBytes === 0 ? first : der.readUIntBE(offset + 2, lengthBytes)) };
}
