/** What word processors, chats and web pages make of quotes and blanks; null: nothing of it. */

const ODD_SPACE = /[\u00A0\u1680\u2000-\u200B\u202F\u205F\u3000\uFEFF]/;

export function oddSpace(text: string): string | null {
  const [found] = ODD_SPACE.exec(text) ?? [];
  if (found === undefined) return null;
  const code = found.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
  return `has a non-breaking or other special space (U+${code}): use a plain space`;
}

/** Where a value begins; within a text they are as good as others. */
export const oddQuote = (text: string): string | null =>
  /^[“”„‟‘‚]/.test(text) ? "has curly quotes: use straight quotes" : null;
