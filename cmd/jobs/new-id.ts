import { type JobId, mintJobId } from "../../engine/model/ids.ts";
import { bunRandom } from "../../engine/node/bun-platform.ts";

export const newId = (): JobId => mintJobId((n) => bunRandom().below(n));
