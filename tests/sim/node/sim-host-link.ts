import { err, ok } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import { NOBODY, type PeerId } from "../../../engine/model/ids.ts";
import type { HostBeat, HostLink, HostOrders } from "../../../engine/platform/host-link.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { SimNode } from "./sim-node.ts";

const CALL_MILLIS_MAX = 400;

/** Calls of a machine's task host to the leader through any other server, over the bad network. */
export function simHostLink(
  cluster: SimCluster<SimNode>,
  self: PeerId,
  random: SimRandom,
): HostLink {
  const { time, network } = cluster;
  return {
    holdTasks: (beat, done) => {
      let isAnswered = false;
      const answer: typeof done = (result) => {
        if (isAnswered) return;
        isAnswered = true;
        done(result);
      };
      const fail = (): void => answer(err(nlError("unreachable", "no server answers")));
      time.after(CALL_MILLIS_MAX, fail);
      const others = cluster.peers.filter((peer) => peer !== self);
      if (others.length === 0) return;
      const relay = random.pick(others);
      const hop = { cluster, relay, self };
      network.packet(self, relay, () => callLeader(hop, beat, answer));
    },
  };
}

type Hop = {
  readonly cluster: SimCluster<SimNode>;
  readonly relay: PeerId;
  readonly self: PeerId;
};

/** The relay forwards the call to its presumed leader. */
function callLeader(
  { cluster, relay, self }: Hop,
  beat: HostBeat,
  answer: Parameters<HostLink["holdTasks"]>[1],
): void {
  const { network, observer } = cluster;
  const node = cluster.driver(relay);
  const leader = node?.isStarted ? node.replica.status().leader : NOBODY;
  if (leader === NOBODY) return;
  const back = (orders: HostOrders): void => {
    if (orders.granted) observer.coverage.heldByHost += 1;
    answer(ok(orders));
  };
  network.packet(relay, leader, () => {
    cluster.within(leader, ({ duties, isStarted }) => {
      if (!isStarted) return;
      duties.holdTasks(beat, (result) => {
        const arrive = result.ok
          ? () => back({ ...result.value, servers: [], starts: [] })
          : () => answer(result);
        network.packet(leader, self, arrive);
      });
    });
  });
}
