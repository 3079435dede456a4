/** Deep equality of plain data, in which an undefined field equals a missing one. Skips identical parts. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  for (const key in a) if (!isEqual(a[key as keyof object], b[key as keyof object])) return false;
  for (const key in b) if (b[key as keyof object] !== undefined && !(key in a)) return false;
  return true;
}
