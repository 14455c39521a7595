import { OLDEST_LEVEL } from "../../../../engine/model/feature-level.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "feature levels";

/**
 * While versions are mixed, the cluster's level rises only to what every node has recorded that it
 * understands, and never falls. The layer `old` checks the rise to `OLDEST_LEVEL`.
 */
export function featureLevels(): Checker {
  let highest = 0;
  return {
    name: NAME,
    onLevelRaised: (level, understood) => {
      must(level > highest, NAME, () => `level ${level} follows ${highest}`);
      highest = level;
      if (level === OLDEST_LEVEL) return;
      const lowest = Math.min(...understood);
      must(lowest >= level, NAME, () => `level ${level} with a node that understands ${lowest}`);
    },
  };
}
