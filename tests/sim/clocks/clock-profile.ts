import type { NodeProfile } from "../node/node-profile.ts";
import { triggerProfile } from "../triggers/trigger-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { WrongClocks } from "./wrong-clocks.ts";

/** The worlds of the `clocks` layer: many leader changes, while a minority of clocks is wrong. */
export const clockProfile = (random: SimRandom): NodeProfile => ({
  ...triggerProfile(random),
  nodeCount: random.pick([3, 3, 5]),
  schedules: WrongClocks,
});
