/** Created on first use, because that loads locale data. */
let collator: Intl.Collator | undefined;

/** Orders names by the value of their numbers: `n2` before `n10`. */
export function compareNaturally(a: string, b: string): number {
  collator ??= new Intl.Collator("en", { numeric: true });
  return collator.compare(a, b);
}
