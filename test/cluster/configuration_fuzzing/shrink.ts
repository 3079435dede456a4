/**
 * Removes items while the rest still fails: halves first, then smaller chunks, until no single item can be removed.
 * @param fails is called at most `tries` times.
 * @returns the smallest list that was observed to fail.
 */
export async function shrink<T>(
  items: readonly T[],
  fails: (items: readonly T[]) => Promise<boolean>,
  tries = Number.POSITIVE_INFINITY,
): Promise<readonly T[]> {
  let [remaining, size, attempts] = [items, Math.ceil(items.length / 2), 0];
  while (remaining.length > 0) {
    let shrunk = false;
    for (let from = 0; from < remaining.length;) {
      if (attempts >= tries) return remaining;
      attempts += 1;
      const rest = [...remaining.slice(0, from), ...remaining.slice(from + size)];
      if (await fails(rest)) [remaining, shrunk] = [rest, true];
      else from += size;
    }
    if (size === 1 && !shrunk) break;
    size = Math.max(1, Math.ceil(size / 2));
  }
  return remaining;
}
