import type { CallResult } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";

type Reading<Page, Row> = {
  readonly read: (cursor: string) => CallResult<Page>;
  readonly matches: (page: Page) => readonly Row[];
  /** False once further pages are of no use. */
  readonly wantsMore: () => boolean;
};

export const ROWS_MAX = 500;

/** Reads pages until `ROWS_MAX` rows match or the list ends. `last` has a cursor if it did not end. */
export async function readMatches<Page extends { readonly nextCursor?: string | undefined }, Row>({
  read,
  matches,
  wantsMore,
}: Reading<Page, Row>): CallResult<{ readonly rows: readonly Row[]; readonly last: Page }> {
  const rows: Row[] = [];
  for (let cursor = ""; ;) {
    const page = await read(cursor);
    if (!page.ok) return page;
    rows.push(...matches(page.value));
    cursor = page.value.nextCursor ?? "";
    if (cursor === "" || rows.length >= ROWS_MAX || !wantsMore())
      return ok({ rows, last: page.value });
  }
}
