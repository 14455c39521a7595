import { createHash } from "node:crypto";
import { BASE32, JOB_ID_LENGTH, type JobId, outsideSlurmIds } from "../../model/ids.ts";

export const KEY_LENGTH_MAX = 255;

/**
 * Every node derives the same id from the same caller and key, so no mapping has to be stored.
 * `author` is the principal as recorded in the log, such as user/alice.
 */
export function idFromKey(author: string, key: string): JobId {
  const digest = createHash("sha256").update(`${author}\n${key}`).digest();
  const letters = [...digest.subarray(0, JOB_ID_LENGTH)].map((byte) => BASE32[byte % 32]);
  return outsideSlurmIds(letters.join(""));
}
