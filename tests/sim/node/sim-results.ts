import { err, ok } from "../../../engine/lib/result.ts";
import type { Random } from "../../../engine/platform/random.ts";
import type { ResultReader } from "../../../engine/platform/result-reader.ts";
import type { Timers } from "../../../engine/platform/timers.ts";

const RESULTS = ["[]", "{}", "[1]", "[1,2]", "[1,2,3]", "[1,2,3,4]", '["a","b","c","d","e"]'];
const DELAYS_MILLIS = [0, 20, 400];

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
});
