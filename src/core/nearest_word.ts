/** Returns the known word most similar to the input, if it is close enough to suggest. */
export function nearestWord(input: string, known: readonly string[]): string | undefined {
  const maxDistance = Math.max(1, Math.floor(input.length / 3));
  const ranked = known
    .filter((word) => Math.abs(word.length - input.length) <= maxDistance)
    .map((word) => ({ word, distance: editDistance(input.toLowerCase(), word) }))
    .sort((a, b) => a.distance - b.distance);
  const best = ranked[0];
  return best !== undefined && best.distance <= maxDistance ? best.word : undefined;
}

/** Levenshtein distance: the number of characters to insert, delete or replace. */
function editDistance(a: string, b: string): number {
  let previousRow = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = (previousRow[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      row.push(Math.min(replaced, (previousRow[j] ?? 0) + 1, (row[j - 1] ?? 0) + 1));
    }
    previousRow = row;
  }
  return previousRow[b.length] ?? 0;
}
