import { err, ok } from "../../../engine/lib/result.ts";
import type { Random } from "../../../engine/platform/random.ts";
import type { ResultReader } from "../../../engine/platform/result-reader.ts";
import type { Timers } from "../../../engine/platform/timers.ts";

const RESULTS = ["[]", "{}", "[1]", "[1,2]", "[1,2,3]", "[1,2,3,4]", '["a","b","c","d","e"]'];
const DELAYS_MILLIS = [0, 20, 400];

/** The items of every array with `items_hash`. */
export const SIM_ITEMS = ["zero", "", "two", "three", "four", "five"];
const SIM_BLOB = Buffer.from(SIM_ITEMS.map((item) => `${item}\0`).join(""));

/** Each read gives a random result, so that a second fan-out of an array would differ from the first. */
export const simResults = (timers: Timers, random: Random): ResultReader => ({
  read(_request, done) {
    const text = RESULTS[random.below(RESULTS.length + 1)];
    timers.after(DELAYS_MILLIS[random.below(DELAYS_MILLIS.length)] ?? 0, () =>
      done(
        text === undefined
          ? err("the node is not responding")
          : ok({ kind: "found", bytes: Buffer.from(text) }),
      ),
    );
  },
  // Parts are short, so that a small array needs several entries, between which leaders change.
  readBlob({ offset }, done) {
    const data = SIM_BLOB.subarray(offset, offset + 8 + random.below(8));
    const part = random.below(8) === 0 ? null : { data, totalBytes: SIM_BLOB.length };
    timers.after(DELAYS_MILLIS[random.below(DELAYS_MILLIS.length)] ?? 0, () =>
      done(part === null ? err("no reachable server has it") : ok(part)),
    );
  },
});
