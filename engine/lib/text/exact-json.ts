type RawJson = { readonly rawJSON: (text: string) => unknown };

/** A value that `JSON.stringify` writes as these digits. Throws if they are not valid JSON. */
export const rawNumber = (digits: string): unknown => (JSON as JSON & RawJson).rawJSON(digits);

/**
 * Parses JSON so that `JSON.stringify` writes each number as it was written: as a double, 3.10 becomes
 * 3.1 and a 64-bit id loses digits. Throws on invalid JSON and on bytes that are not UTF-8.
 */
export function parseExactJson(bytes: Uint8Array): unknown {
  const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  return JSON.parse(text, (_, value: unknown, context?: { readonly source?: string }) =>
    typeof value === "number" ? rawNumber(context?.source ?? "") : value,
  );
}
