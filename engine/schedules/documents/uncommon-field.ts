import { CRON_FIELDS } from "../../calendar/correct-cron.ts";
import { cronError } from "../../calendar/cron-error.ts";

/** A star, a value or a range. A star or a range may have a step. */
const PART = /^(?:\*(?:\/\d+)?|(\d+|[a-z]{3})(?:-(\d+|[a-z]{3})(?:\/\d+)?)?)$/;

/**
 * The first field of a valid expression that a cron may read unlike nl, or null. For example, Debian's
 * cron never starts `sat-sun`, because Sunday is its day 0, and it reads `2#3` as every Tuesday.
 */
export function uncommonField(cron: string): string | null {
  if (cron.startsWith("@") || cronError(cron) !== null) return null;
  const isCommon = (field: string, at: number): boolean =>
    field
      .toLowerCase()
      .split(",")
      .every((part) => isCommonPart(part, at));
  // The reader of crontabs adds the plus.
  const fields = cron.replace(" +", " ").split(" ");
  return fields.find((field, at) => !isCommon(field, at)) ?? null;
}

function isCommonPart(part: string, at: number): boolean {
  const [whole, from, to] = PART.exec(part) ?? [];
  if (from === undefined || to === undefined) return whole !== undefined;
  const { first = 0, names = [] } = CRON_FIELDS[at] ?? {};
  const numberOf = (value: string): number =>
    /\d/.test(value)
      ? Number(value)
      : first + names.findIndex((name) => name.toLowerCase().startsWith(value));
  return to !== "sun" && numberOf(from) <= numberOf(to);
}
