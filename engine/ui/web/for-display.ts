import { isMapping } from "../../lib/collections/is-mapping.ts";

/** Pages copy these fields or send them back, so they are cleaned only where they are displayed. */
const EXACT_FIELDS = ["definition", "path", "default", "choices"];

/** Makes direction overrides visible, with which a text could pose as another. */
export const withoutOverrides = (text: string): string => text.replace(/\p{Bidi_Control}/gu, "�");

/** A response with `withoutOverrides` applied to its texts. */
export const forDisplay = <T>(response: T): T => cleaned(response) as T;

function cleaned(value: unknown): unknown {
  if (typeof value === "string") return withoutOverrides(value);
  if (Array.isArray(value)) return value.map(cleaned);
  if (!isMapping(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [
      key,
      EXACT_FIELDS.includes(key) ? one : cleaned(one),
    ]),
  );
}
