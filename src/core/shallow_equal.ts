/** Whether two arrays contain identical items in the same order. */
export function sameItems<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, i) => item === b[i]);
}

/** Whether every field of `part` is identical to the same field of `whole`. */
export function sameFields<T extends object>(whole: T, part: Partial<T>): boolean {
  for (const key in part) if (whole[key] !== part[key]) return false;
  return true;
}

/** Returns the previous record if the new one is shallowly equal to it, so that `===` detects changes. */
export function reuseIfEqual<T>(
  previous: { readonly [name: string]: T },
  current: { readonly [name: string]: T },
): { readonly [name: string]: T } {
  return sameItems(Object.keys(previous), Object.keys(current)) && sameFields(previous, current) ? previous : current;
}
