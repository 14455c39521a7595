import { NOBODY } from "../../../../engine/model/ids.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "transfers end";

/**
 * A leader rejects proposals during a transfer. That state must end with its leadership, or the
 * node would reject everything in its next term. (thesis §3.10; property 18)
 */
export const transfersEnd = (): Checker => ({
  name: NAME,
  onStatus: ({ nodeId }, { role, transferee }) => {
    must(transferee === NOBODY || role === "leader", NAME, () => {
      return `${nodeId}, a ${role}, still hands over to n${transferee}`;
    });
  },
});
