/** Special spaces that word processors, chats and web pages insert into copied text. */

const ODD_SPACE = /[\u00A0\u1680\u2000-\u200B\u202F\u205F\u3000\uFEFF]/;

export function oddSpace(text: string): string | null {
  const [found] = ODD_SPACE.exec(text) ?? [];
  if (found === undefined) return null;
  const code = found.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
  return `has a non-breaking or other special space (U+${code}): use a plain space`;
}

/** Curly quotes are an error only at the start of a value; inside text they are ordinary. */
export const oddQuote = (text: string): string | null =>
  /^[“”„‟‘‚]/.test(text) ? "has curly quotes: use straight quotes" : null;
