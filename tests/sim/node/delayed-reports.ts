import type { CommandBody } from "../../../engine/state/command.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { Machine } from "./machine.ts";
import { onceJob } from "./related-jobs.ts";
import type { SimNode } from "./sim-node.ts";

type Options = {
  readonly cluster: SimCluster<SimNode>;
  readonly machines: readonly Machine[];
  readonly random: SimRandom;
  readonly propose: (body: CommandBody) => void;
};

/**
 * Holds a follower's reports back across drain, undrain and drain, sometimes with a restart of its agent.
 * They then reach whichever node leads by that time, in any order and some of them twice.
 */
export function delayReports({ cluster, machines, random, propose }: Options): void {
  const followers = cluster.peers.filter((peer) => peer !== cluster.leader());
  if (followers.length === 0) return;
  const victim = random.pick(followers);
  const machine = machines[victim - 1];
  if (machine === undefined || machine.delayedReports !== null) return;
  const { nodeId } = machine;
  const drain = (): void =>
    propose({ kind: "drain-node", nodeId, deadlineMillis: 2_000, message: "" });
  const undrain = (): void => propose({ kind: "undrain-node", nodeId });
  const process = cluster.process(victim);
  const restart = (): void => {
    if (!random.chance(0.3) || cluster.process(victim) === null) return;
    cluster.crash(victim, "process");
    cluster.start(victim);
  };
  const deliver = (): void => {
    const delayed = machine.delayedReports ?? [];
    machine.delayedReports = null;
    for (const reports of [...delayed, ...delayed.filter(() => random.chance(0.3))]) {
      cluster.time.after(random.between(0, 50), () => {
        const leader = cluster.leader();
        if (leader !== null)
          cluster.within(leader, ({ duties }) => duties.report(reports, () => {}));
      });
    }
  };
  machine.delayedReports = [];
  // While frozen, the node learns of new attempts and of the drain at the same time.
  process?.freeze();
  for (const _ of cluster.peers) propose(onceJob(random).body);
  const thaw = (): void => process?.thaw();
  let millis = 0;
  for (const step of [drain, thaw, restart, undrain, drain, deliver, undrain]) {
    millis += random.between(50, 300);
    cluster.time.after(millis, step);
  }
}
