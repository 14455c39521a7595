/**
 * Throws on an unknown value. Callers (`decodeCommand`, the API) convert that to an error result.
 */
export function parseEnum<Word extends string>(words: readonly Word[], word: string): Word {
  const found = words.find((candidate) => candidate === word);
  if (found === undefined) throw new Error(`unknown value ${JSON.stringify(word)}`);
  return found;
}
