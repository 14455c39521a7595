import { NOBODY } from "../../../../engine/model/ids.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "transfers end";

/**
 * While a leader hands over it refuses proposals: that ends with its leadership, or the next one of
 * this node would refuse them all. (thesis §3.10; property 18)
 */
export const transfersEnd = (): Checker => ({
  name: NAME,
  onStatus: ({ nodeId }, { role, transferee }) => {
    must(transferee === NOBODY || role === "leader", NAME, () => {
      return `${nodeId}, a ${role}, still hands over to n${transferee}`;
    });
  },
});
