/** Throws: whoever decodes (`decodeCommand`, the API) makes a value of it. */
export function parseEnum<Word extends string>(words: readonly Word[], word: string): Word {
  const found = words.find((candidate) => candidate === word);
  if (found === undefined) throw new Error(`it says ${JSON.stringify(word)}`);
  return found;
}
