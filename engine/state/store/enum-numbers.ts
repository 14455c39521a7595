import { assert } from "../../lib/assert.ts";
import type { ByteReader } from "./snapshot-bytes.ts";

/** Maps stored numbers back to enum values. A number never changes its meaning. */
export type EnumNames<Word extends string> = {
  readonly first: Word;
  readonly byNumber: readonly Word[];
};

export function enumNamesOf<Word extends string>(
  numbers: Readonly<Record<Word, number>>,
): EnumNames<Word> {
  const words = Object.keys(numbers) as Word[];
  const [first] = words;
  assert(first !== undefined, "an enum has at least one value");
  const byNumber: Word[] = [];
  for (const word of words) byNumber[numbers[word]] = word;
  return { first, byNumber };
}

export function readEnum<Word extends string>(words: EnumNames<Word>, reader: ByteReader): Word {
  const word = words.byNumber[reader.byte()];
  if (word !== undefined) return word;
  reader.markBroken();
  return words.first;
}
