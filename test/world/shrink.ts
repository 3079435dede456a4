/**
 * Removes items while the rest still fails: halves first, then smaller chunks, until no single item can be removed.
 * @param fails is called at most `tries` times.
 * @returns the smallest list that was observed to fail.
 */
export async function smallest<T>(
  items: readonly T[],
  fails: (items: readonly T[]) => Promise<boolean>,
  tries = Number.POSITIVE_INFINITY,
): Promise<readonly T[]> {
  let [left, size, asked] = [items, Math.ceil(items.length / 2), 0];
  while (left.length > 0) {
    let found = false;
    for (let from = 0; from < left.length; ) {
      if (asked >= tries) return left;
      asked += 1;
      const rest = [...left.slice(0, from), ...left.slice(from + size)];
      if (await fails(rest)) [left, found] = [rest, true];
      else from += size;
    }
    if (size === 1 && !found) break;
    size = Math.max(1, Math.ceil(size / 2));
  }
  return left;
}
