/** Quotes a string as one shell word. */
export const shellQuote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Quotes only if a shell needs it, for commands that people read. */
export const shellWord = (text: string): string =>
  /^[\w=,./:@%+-]+$/.test(text) ? text : shellQuote(text);
