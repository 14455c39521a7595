import { assert } from "../../lib/assert.ts";
import type { ByteReader } from "./snapshot-bytes.ts";

/** The words of a table by their numbers: a number never changes its meaning. */
export type EnumNames<Word extends string> = {
  readonly first: Word;
  readonly byNumber: readonly Word[];
};

export function enumNamesOf<Word extends string>(
  numbers: Readonly<Record<Word, number>>,
): EnumNames<Word> {
  const words = Object.keys(numbers) as Word[];
  const [first] = words;
  assert(first !== undefined, "a table has words");
  const byNumber: Word[] = [];
  for (const word of words) byNumber[numbers[word]] = word;
  return { first, byNumber };
}

export function readEnum<Word extends string>(words: EnumNames<Word>, reader: ByteReader): Word {
  const word = words.byNumber[reader.byte()];
  if (word !== undefined) return word;
  reader.refuse();
  return words.first;
}
