/** The candidate that looks most like `word`, or null when none is close enough to suggest. */
export function nearest(word: string, candidates: Iterable<string>): string | null {
  let best: string | null = null;
  // Two edits can turn any three-letter word into an unrelated one.
  let bestDistance = Math.max(word.length > 3 ? 2 : 1, Math.floor(word.length / 3)) + 1;
  for (const candidate of candidates) {
    const distance = editDistance(word, candidate, bestDistance);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}

/** "; did you mean NAME?" for a name that a user chose, or empty. Letter case is no difference. */
export function offerNearest(name: string, names: Iterable<string>): string {
  const byLowerCase = new Map([...names].map((one) => [one.toLowerCase(), one]));
  const meant = byLowerCase.get(nearest(name.toLowerCase(), byLowerCase.keys()) ?? "");
  return meant ? `; did you mean ${meant}?` : "";
}

/** The candidate of which `word` has one letter wrong, unless there are several. */
export function onlyMisspelt(word: string, candidates: Iterable<string>): string | null {
  const [only = null, other] = [...candidates].filter((one) => editDistance(word, one, 2) < 2);
  return other === undefined ? only : null;
}

/**
 * Insertions, deletions, substitutions and swaps of neighbours that turn `a` into `b` (optimal
 * string alignment); `limit` or more is reported as `limit`.
 */
function editDistance(a: string, b: string, limit: number): number {
  if (Math.abs(a.length - b.length) >= limit) return limit;
  let beforeLast: readonly number[] = [];
  let last: readonly number[] = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const isSame = a[i - 1] === b[j - 1];
      let cost = Math.min(at(last, j) + 1, at(row, j - 1) + 1, at(last, j - 1) + (isSame ? 0 : 1));
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (isSwap) cost = Math.min(cost, at(beforeLast, j - 2) + 1);
      row.push(cost);
    }
    beforeLast = last;
    last = row;
  }
  return Math.min(at(last, b.length), limit);
}

const at = (row: readonly number[], index: number): number => row[index] ?? 0;
