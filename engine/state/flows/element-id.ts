import { BASE32, JOB_ID_LENGTH, type JobId } from "../../model/ids.ts";
import type { ArraySpec } from "../../model/job-spec.ts";
import { RecordHasher } from "../snapshot/record-hasher.ts";

const hasher = new RecordHasher();
/** Of 32 bits so many letters of five: two lanes make an id. */
const LETTERS_PER_LANE = JOB_ID_LENGTH / 2;

/** Jobs of an array, or of a flow, have ids like every job, which follow from its id and their place. */
export function elementId(array: string, index: number): JobId {
  hasher.begin(0);
  hasher.text(array);
  hasher.number(index);
  hasher.end();
  return (lettersOf(hasher.low) + lettersOf(hasher.high)) as JobId;
}

/** Which elements of an array there are, or will be. */
export const indexesOf = ({ only, count }: Pick<ArraySpec, "only" | "count">): readonly number[] =>
  only.length > 0 ? only : Array.from({ length: count }, (_, index) => index);

function lettersOf(lane: number): string {
  let letters = "";
  for (let i = 0; i < LETTERS_PER_LANE; i++) letters += BASE32[(lane >>> (5 * i)) & 31];
  return letters;
}
