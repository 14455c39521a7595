import { runsTier } from "../support/tier.ts";

const READS_MAX = 10;

/**
 * A result that varies by itself would hide a parameter without effect. The release tier therefore
 * reads it until it is the same twice, and fails if it never is.
 */
export async function steady<T>(
  read: () => Promise<T>,
  textOf: (one: T) => string = String,
): Promise<T> {
  let last = await read();
  if (!runsTier("release")) return last;
  for (let count = 1; count < READS_MAX; count++) {
    const next = await read();
    if (textOf(next) === textOf(last)) return next;
    last = next;
  }
  throw new Error(`this result varies by itself: ${textOf(last)}`);
}

/** The times and other numbers of JSON change by themselves, or only repeat a parameter. */
export const withoutNumbers = (text: string): string =>
  text.replace(/"\d{4}-[\d:.T-]+Z"|(?<=": ?|[,[]|^ +)[\d.]+(?=[,}\]]|$)/gm, "0");
