import { BASE32, JOB_ID_LENGTH, type JobId } from "../../model/ids.ts";
import type { ArraySpec } from "../../model/job-spec.ts";
import type { Job } from "../cluster-state.ts";
import { RecordHasher } from "../hash/record-hasher.ts";

const hasher = new RecordHasher();
/** Each 32-bit hash lane gives this many 5-bit characters; two lanes make an id. */
const LETTERS_PER_LANE = JOB_ID_LENGTH / 2;

/** Derives the id of an array element or flow step from the parent's id and the index. */
export function elementId(array: string, index: number): JobId {
  hasher.begin(0);
  hasher.text(array);
  hasher.number(index);
  hasher.end();
  return (lettersOf(hasher.low) + lettersOf(hasher.high)) as JobId;
}

/** The indexes of all elements of an array, created or not. */
export const indexesOf = ({ only, count }: Pick<ArraySpec, "only" | "count">): readonly number[] =>
  only.length > 0 ? only : Array.from({ length: count }, (_, index) => index);

/** The item of an element, if its array has items. */
export const itemOf = (
  { links, item }: Job,
  array: Pick<ArraySpec, "items"> | null | undefined,
): string | undefined => (links?.array ? (item ?? array?.items[links.index]) : undefined);

function lettersOf(lane: number): string {
  let letters = "";
  for (let i = 0; i < LETTERS_PER_LANE; i++) letters += BASE32[(lane >>> (5 * i)) & 31];
  return letters;
}
