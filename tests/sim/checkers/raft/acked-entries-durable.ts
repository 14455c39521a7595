import type { Index } from "../../../../engine/model/ids.ts";
import { type Checker, canElectWithout, type Membership, must } from "../../checker.ts";
import type { CommittedLog } from "./committed-log.ts";

const NAME = "acked entries are durable";

/**
 * An acknowledged entry survives every crash: the disks that lack it cannot elect a leader.
 * Checking the highest acknowledged index is enough, because hash chains cover the rest. O(nodes)
 */
export function ackedEntriesDurable(members: Membership, committed: CommittedLog): Checker {
  let acked = 0 as Index;
  const check = (): void => {
    const chain = committed.chainAt(acked);
    if (acked === 0 || chain === undefined) return;
    must(!canElectWithout(members, committed.conf, { index: acked, chain }), NAME, () => {
      return `a leader can be elected by disks without the acked index ${acked}`;
    });
  };
  return {
    name: NAME,
    onAcked: (index) => {
      if (index <= acked) return;
      must(committed.chainAt(index) !== undefined, NAME, () => `${index} is acked, not committed`);
      acked = index;
      check();
    },
    onDurable: check,
  };
}
