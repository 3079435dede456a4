import { loadSaslPrep } from "./saslprep_library.cjs";

export function isAscii(password: string): boolean {
  return /^\p{ASCII}*$/u.test(password);
}

/**
 * Returns the text from which PostgreSQL and libpq derive the SCRAM keys: the result of SASLprep, or the password itself
 * if SASLprep rejects it. See docs/development/postgres.md#password-normalization for the remaining difference.
 */
export function normalizePassword(password: string): string {
  if (isAscii(password)) return password;
  const saslPrep = loadSaslPrep();
  try {
    return saslPrep(password) || password;
  } catch {
    return password;
  }
}
