/** Some lines of a file. */
type Text = { readonly path: string; readonly lines: readonly string[] };

/** Two texts that share less than this are unrelated, even if some lines are equal. */
const SIMILARITY_MIN = 0.5;

/**
 * Maps each text to its earlier version, if it has one. Equal texts are paired first, and then the
 * most similar. An earlier text is used only once, so a copy is new.
 */
export function pairVersions<T extends Text>(
  before: readonly T[],
  now: readonly T[],
): ReadonlyMap<T, T> {
  const versions = new Map<T, T>();
  const unused = new Set(before);
  const pair = (text: T, old: T): void => {
    if (!versions.has(text) && unused.delete(old)) versions.set(text, old);
  };
  const byContent = Map.groupBy(before, contentOf);
  const equalTo = (text: T): readonly T[] => byContent.get(contentOf(text)) ?? [];
  for (const text of now)
    for (const old of equalTo(text)) if (old.path === text.path) pair(text, old);
  for (const text of now) for (const old of equalTo(text)) pair(text, old);
  const edited = now.filter((text) => !versions.has(text));
  for (const { text, old } of similarPairs([...unused], edited)) pair(text, old);
  return versions;
}

/** For each line, its index in `before`, or null if it is new: a longest common subsequence. */
export function matchLines(
  before: readonly string[],
  now: readonly string[],
): readonly (number | null)[] {
  const width = before.length + 1;
  const lengths = new Uint32Array((now.length + 1) * width);
  const commonFrom = (at: number, old: number): number => lengths[at * width + old] ?? 0;
  for (let at = now.length - 1; at >= 0; at--) {
    for (let old = before.length - 1; old >= 0; old--) {
      lengths[at * width + old] =
        now[at] === before[old]
          ? commonFrom(at + 1, old + 1) + 1
          : Math.max(commonFrom(at + 1, old), commonFrom(at, old + 1));
    }
  }
  let next = 0;
  return now.map((line, at) => {
    for (; next < before.length; next++) {
      if (line === before[next]) return next++;
      if (commonFrom(at + 1, next) >= commonFrom(at, next + 1)) break;
    }
    return null;
  });
}

const contentOf = ({ lines }: Text): string => lines.join("\n");

/** The most similar come first. A line weighs its length, so that lone braces relate nothing. */
function similarPairs<T extends Text>(before: readonly T[], now: readonly T[]) {
  const weightOf = (lines: ReadonlySet<string>): number =>
    lines.values().reduce((total, line) => total + line.length, 0);
  const measure = (text: T) => {
    const lines = new Set(text.lines);
    return { text, lines, weight: weightOf(lines) };
  };
  const olds = before.map(measure);
  const pairs = now.map(measure).flatMap(({ text, lines, weight }) =>
    olds.flatMap((old) => {
      const similarity = (2 * weightOf(lines.intersection(old.lines))) / (weight + old.weight);
      return similarity < SIMILARITY_MIN ? [] : { text, old: old.text, similarity };
    }),
  );
  return pairs.sort((a, b) => b.similarity - a.similarity);
}
