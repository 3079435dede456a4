/** See design/sessions.md#password-normalization */
import { type CodePoints, loadTables, type Tables } from "./saslprep_library.cjs";

let loadedTables: Tables | undefined;

export function isAscii(password: string): boolean {
  return /^\p{ASCII}*$/u.test(password);
}

/**
 * Returns the text from which PostgreSQL and libpq derive the SCRAM keys: the result of SASLprep, or the password itself
 * if SASLprep rejects it. Unlike RFC 4013, they check the characters before Unicode normalization.
 */
export function normalizePassword(password: string): string {
  if (isAscii(password)) return password;
  loadedTables ??= loadTables();
  const tables = loadedTables;
  const mapped = [...password]
    .map((character) => (isIn(tables.non_ASCII_space_characters, character) ? " " : character))
    .filter((character) => !isIn(tables.commonly_mapped_to_nothing, character));
  return isAllowed(mapped, tables) ? mapped.join("").normalize("NFKC") : password;
}

/** The text from which versions up to 0.5.0 computed a verifier, even if SASLprep rejects the password. */
export function legacyPassword(password: string): string {
  return password
    .replace(/[\u00a0\u1680\u2000-\u200b\u202f\u205f\u3000]/g, " ")
    .replace(/\p{Default_Ignorable_Code_Point}/gu, "")
    .normalize("NFKC");
}

function isAllowed(characters: readonly string[], tables: Tables): boolean {
  const hasAny = (table: CodePoints) => characters.some((character) => isIn(table, character));
  if (characters.length === 0 || hasAny(tables.prohibited_characters) || hasAny(tables.unassigned_code_points))
    return false;
  if (!hasAny(tables.bidirectional_r_al)) return true;
  const ends = [...characters.slice(0, 1), ...characters.slice(-1)];
  return !hasAny(tables.bidirectional_l) && ends.every((character) => isIn(tables.bidirectional_r_al, character));
}

function isIn(table: CodePoints, character: string): boolean {
  return table.get(character.codePointAt(0) ?? 0);
}
