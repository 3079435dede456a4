import { createHash, createHmac, pbkdf2Sync, randomBytes } from "node:crypto";
import { normalizePassword } from "./saslprep.js";

/** PostgreSQL's default (RFC 7677). */
export const ITERATIONS = 4096;
/**
 * One iteration is enough for a password of 192 random bits. The default would add milliseconds to every replication
 * connection, including those in a failover.
 */
export const ITERATIONS_RANDOM = 1;
const SALT_BYTES = 16;
const HASH_BYTES = 32;
/** A verifier with more iterations was not created by the sidecar, and checking it would block the event loop. */
const ITERATIONS_MAX = 10 * ITERATIONS;
const VERIFIER = /^SCRAM-SHA-256\$(\d{1,9}):([A-Za-z0-9+/=]+)\$/;

/**
 * Computes the stored form of a password. The sidecar sends this instead, so that the password appears in no server
 * log.
 */
export function scramVerifier(password: string, iterations: number, salt: Buffer = randomBytes(SALT_BYTES)): string {
  const { storedKey, serverKey } = scramKeys(password, iterations, salt);
  const keys = `${storedKey.toString("base64")}:${serverKey.toString("base64")}`;
  return `SCRAM-SHA-256$${iterations}:${salt.toString("base64")}$${keys}`;
}

/**
 * Caches the last matching password per verifier, since the leader checks every second and 4096 iterations take
 * milliseconds.
 */
const matchCache = new Map<string | null, string>();
/** More than the number of roles that a leader checks. */
const MATCH_CACHE_MAX = 8;

/** Whether the password matches the stored verifier. */
export function passwordMatches(verifier: string | null, password: string): boolean {
  if (matchCache.get(verifier) === password) return true;
  const [, iterations, salt] = VERIFIER.exec(verifier ?? "") ?? [];
  if (iterations === undefined || salt === undefined || Number(iterations) > ITERATIONS_MAX) return false;
  if (scramVerifier(password, Number(iterations), Buffer.from(salt, "base64")) !== verifier) return false;
  if (matchCache.size >= MATCH_CACHE_MAX) matchCache.clear();
  matchCache.set(verifier, password);
  return true;
}

/**
 * Whether PostgreSQL would certainly reject the password. False for verifiers in another format or with too many
 * iterations.
 */
export function passwordCertainlyWrong(verifier: string | null, password: string): boolean {
  if (verifier === null) return true;
  const [, iterations] = VERIFIER.exec(verifier) ?? [];
  return iterations !== undefined && Number(iterations) <= ITERATIONS_MAX && !passwordMatches(verifier, password);
}

/** RFC 5802, section 3. */
export function scramKeys(password: string, iterations: number, salt: Buffer) {
  const salted = pbkdf2Sync(normalizePassword(password), salt, iterations, HASH_BYTES, "sha256");
  const clientKey = hmac(salted, "Client Key");
  return {
    clientKey,
    storedKey: createHash("sha256").update(clientKey).digest(),
    serverKey: hmac(salted, "Server Key"),
  };
}

export function hmac(key: Buffer, text: string): Buffer {
  return createHmac("sha256", key).update(text).digest();
}
