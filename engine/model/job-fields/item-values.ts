import { shellQuote } from "../../lib/text/shell-word.ts";
import type { ArraySpec } from "../job-spec.ts";

/**
 * An item with several values is stored as a shell would quote them: `0.1 'run 2'`. It is therefore
 * readable wherever items are listed, and a job file can spell it.
 */

export type ItemLayout = Pick<ArraySpec, "columns" | "batch">;

export const COLUMNS_MAX = 1_000;

const TOKEN = /'([^']*)'|\\(.)|( +)|[^ '\\]+|./gs;

export const hasLayout = ({ columns, batch }: ItemLayout): boolean =>
  (columns ?? batch) !== undefined;

/** The most values that an item has. */
export const itemWidth = ({ columns, batch }: ItemLayout): number => columns ?? batch ?? 1;

/** Items are stored in this form. Unlike `shellWord`, it leaves the letters of every script unquoted. */
export const quoteWord = (text: string): string =>
  /^[\p{L}\p{M}\p{N}_.,:/@%+=-]+$/u.test(text) ? text : shellQuote(text);

export const joinValues = (values: readonly string[], layout: ItemLayout): string =>
  itemWidth(layout) === 1 ? (values[0] ?? "") : values.map(quoteWord).join(" ");

export function splitValues(item: string, layout: ItemLayout): readonly string[] {
  if (itemWidth(layout) === 1) return [item];
  const values: string[] = [];
  let isInValue = false;
  for (const [text, quoted, escaped, spaces] of item.matchAll(TOKEN)) {
    if (spaces === undefined) {
      const start = isInValue ? values.pop() : "";
      values.push(`${start}${quoted ?? escaped ?? text}`);
    }
    isInValue = spaces === undefined;
  }
  return values;
}
