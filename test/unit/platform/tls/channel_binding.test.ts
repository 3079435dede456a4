import "reflect-metadata";
import { createHash, webcrypto, X509Certificate } from "node:crypto";
import * as x509 from "@peculiar/x509";
import { expect, test } from "vitest";
import { channelBindingData } from "../../../../src/platform/tls/channel_binding.js";

/** The size does not matter here, and generating a larger key can take seconds. */
const RSA = { modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1) };

test.for([
  [{ name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" }, "sha256"],
  [{ name: "ECDSA", namedCurve: "P-384", hash: "SHA-384" }, "sha384"],
  [{ name: "RSASSA-PKCS1-v1_5", ...RSA, hash: "SHA-1" }, "sha256"],
  [{ name: "RSASSA-PKCS1-v1_5", ...RSA, hash: "SHA-512" }, "sha512"],
  [{ name: "RSA-PSS", ...RSA, hash: "SHA-384", saltLength: 48 }, "sha384"],
  [{ name: "Ed25519" }, null],
] as const)("the hash function follows the signature: %j", async ([algorithm, hash]) => {
  const keys = (await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"])) as webcrypto.CryptoKeyPair;
  const options = { name: "CN=test", keys, signingAlgorithm: algorithm };
  const created = await x509.X509CertificateGenerator.createSelfSigned(options, webcrypto);
  const certificate = new X509Certificate(created.toString("pem"));
  expect(channelBindingData(certificate)).toEqual(hash && createHash(hash).update(certificate.raw).digest());
});
