/**
 * The successors of a certificate, which the CA signs in advance. They are encrypted, and follow the private key in its
 * file. The holder cannot decrypt them until another node releases the key of the one that is due:
 * docs/security/threat-model.md#certificate-renewal
 *
 * The Ansible role writes the same format.
 */
import { createCipheriv, createDecipheriv, createHmac, createPrivateKey, randomBytes } from "node:crypto";
import * as z from "zod";

const BY_URI = z.record(z.string(), z.string()).transform((record) => new Map(Object.entries(record)));

const SHAPE = z.object({
  /** The hexadecimal serial number of the certificate whose successors these are. */
  serial: z.string(),
  /** Oldest first. Each is a certificate and its private key, encrypted with the release key for `dueMs`. */
  successors: z.array(z.object({ dueMs: z.number(), sealed: z.string() })),
  /** This holder's secret, encrypted for each node with that node's wrapping key. */
  wrapped: BY_URI,
  /** Only on a data node. `secrets` has those of the other holders that were known when it was issued. */
  releases: z.object({ wrappingKey: z.string(), secrets: BY_URI }).nullable(),
});

/** Holders and nodes are named by the URIs of their identities. Keys and encrypted values are in base64. */
export type Renewals = z.infer<typeof SHAPE>;

export interface Successor {
  readonly dueMs: number;
  readonly cert: string;
  readonly key: string;
}

export interface ReleaseRequest {
  readonly dueMs: number;
  /** For a node that was issued its certificate before the holder was known. */
  readonly wrapped?: string | undefined;
}

const LABEL = "QUORATE RENEWALS";
const BLOCK = new RegExp(`-----BEGIN ${LABEL}-----([^-]+)-----END ${LABEL}-----`);
const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

const bytes = (base64: string) => Buffer.from(base64, "base64");
const derive = (key: string, label: string) => createHmac("sha256", bytes(key)).update(label).digest("base64");

function seal(key: string, text: string): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, bytes(key), nonce);
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString("base64");
}

/** Returns null unless the text was encrypted with this key. */
function unseal(key: string, sealed: string): string | null {
  const data = bytes(sealed);
  try {
    const cipher = createDecipheriv(CIPHER, bytes(key), data.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    cipher.setAuthTag(data.subarray(-TAG_BYTES));
    return Buffer.concat([cipher.update(data.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]).toString();
  } catch {
    return null;
  }
}

export interface RenewalContent {
  readonly caKey: string;
  readonly holder: string;
  readonly serial: string;
  readonly successors: readonly Successor[];
  /** The nodes that the holder may ask for a release key. */
  readonly nodes: readonly string[];
  /** The holders to which this one may release keys, or null if it is not a data node. */
  readonly releasesTo: readonly string[] | null;
}

/** Returns a PEM block, which other readers of a key file ignore. */
export function sealRenewals({ caKey, holder, serial, successors, nodes, releasesTo }: RenewalContent): string {
  const { d: root } = createPrivateKey(caKey).export({ format: "jwk" });
  if (root === undefined) throw new Error("the CA key has no private scalar");
  const secretOf = (uri: string) => derive(root, `secret ${uri}`);
  const wrappingKeyOf = (uri: string) => derive(root, `wrapping ${uri}`);
  const secret = secretOf(holder);
  const renewals: z.input<typeof SHAPE> = {
    serial,
    successors: successors.map(({ dueMs, cert, key }) => ({
      dueMs,
      sealed: seal(derive(secret, String(dueMs)), `${cert}${key}`),
    })),
    wrapped: Object.fromEntries(nodes.map((node) => [node, seal(derive(wrappingKeyOf(node), holder), secret)])),
    releases: releasesTo && {
      wrappingKey: wrappingKeyOf(holder),
      secrets: Object.fromEntries(releasesTo.map((uri) => [uri, secretOf(uri)])),
    },
  };
  const lines = Buffer.from(JSON.stringify(renewals))
    .toString("base64")
    .replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN ${LABEL}-----\n${lines}-----END ${LABEL}-----\n`;
}

/** Returns null if the key file has no renewals for the certificate with this serial number. */
export function parseRenewals(keyFile: string, serial: string): Renewals | "damaged" | null {
  if (!keyFile.includes(`BEGIN ${LABEL}`)) return null;
  try {
    const renewals = SHAPE.parse(JSON.parse(bytes(BLOCK.exec(keyFile)?.[1] ?? "").toString()), { jitless: true });
    return BigInt(`0x${renewals.serial}`) === BigInt(`0x${serial}`) ? renewals : null;
  } catch {
    return "damaged";
  }
}

/** When the newest successor that is due became due, or 0 if none is. */
export function latestDueMs({ successors }: Renewals, nowMs: number): number {
  return successors.findLast(({ dueMs }) => dueMs <= nowMs)?.dueMs ?? 0;
}

/** Returns the successor that this release key decrypts, if there is one. */
export function openSuccessor({ successors }: Renewals, releaseKey: string): Successor | null {
  for (const { dueMs, sealed } of successors) {
    // PEM readers select the block that they need.
    const pem = unseal(releaseKey, sealed);
    if (pem !== null) return { dueMs, cert: pem, key: pem };
  }
  return null;
}

/** Returns null if this node has no secret of the holder. The caller decides whether the holder may have the key. */
export function releaseKeyFor({ releases }: Renewals, holder: string, request: ReleaseRequest): string | null {
  if (releases === null) return null;
  const secret = unseal(derive(releases.wrappingKey, holder), request.wrapped ?? "") ?? releases.secrets.get(holder);
  return secret === undefined ? null : derive(secret, String(request.dueMs));
}
