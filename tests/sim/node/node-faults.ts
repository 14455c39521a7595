import type { PeerId } from "../../../engine/model/ids.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import type { SimCluster } from "../cluster.ts";
import type { Fault } from "../fault.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { delayReports } from "./delayed-reports.ts";
import type { Machine } from "./machine.ts";
import type { NodeOperator } from "./node-operator.ts";
import type { SimNode } from "./sim-node.ts";

const UNDRAIN_MILLIS = 300;

/** How far the clocks of most machines are off at most. */
export const CLOCK_JUMP_MILLIS_MAX = 2_000;
/** The one clock that may jump by hours. With more than one, the true time would be undecidable. */
const STRAY: PeerId = 2 as PeerId;
const STRAY_MILLIS_MAX = 5 * 3_600_000;

/** What can go wrong with a whole node and its machine, beyond its Raft. */
export function nodeFaults({
  cluster,
  machines,
  random,
  operator,
}: {
  readonly cluster: SimCluster<SimNode>;
  readonly machines: readonly Machine[];
  readonly random: SimRandom;
  /** Null: lost machines are not replaced. */
  readonly operator: NodeOperator | null;
}) {
  const propose = (body: CommandBody): void => {
    const leader = cluster.leader();
    if (leader === null) return;
    cluster.within(leader, ({ replica }) => {
      replica.propose({ principal: "user/sim:admin", body }, () => {});
    });
  };
  const drain = ({ nodeId }: Machine): void => {
    const deadlineMillis = Math.floor(random.between(10, 2_000));
    propose({ kind: "drain-node", nodeId, deadlineMillis, message: "" });
    cluster.time.after(random.between(200, 3_000), () => propose({ kind: "undrain-node", nodeId }));
  };
  const act = (fault: Fault, victim: PeerId): void => {
    const machine = machines[victim - 1];
    if (fault === "delay-reports") delayReports({ cluster, machines, random, propose });
    else if (machine !== undefined) strike(fault, victim, machine);
  };
  const strike = (fault: Fault, victim: PeerId, machine: Machine): void => {
    if (fault === "transfer") transferTo(cluster, victim);
    if (fault === "wipe") loseMachine(cluster, machine, operator);
    if (fault === "kill-host") killHost(cluster, machine, random.between(20, 1_500));
    if (fault === "jump-clock") jumpClock(machine, victim, random);
    if (fault === "drain") drain(machine);
  };
  const stopFaults = (): void => {
    for (const { host } of machines) host.stopFaults();
    undrainAll(cluster, propose);
  };
  return { act, stopFaults, onHalted: (peer: PeerId) => restartHalted(cluster, peer, random) };
}

function jumpClock({ clock }: Machine, victim: PeerId, random: SimRandom): void {
  const farthest = victim === STRAY ? STRAY_MILLIS_MAX : CLOCK_JUMP_MILLIS_MAX;
  clock.wallOffsetMillis = random.between(-farthest, farthest);
}

/** Its disk has failed: the process exits, and is started again. */
function restartHalted(cluster: SimCluster<SimNode>, peer: PeerId, random: SimRandom): void {
  const process = cluster.process(peer);
  cluster.observer.coverage.diskFailures += 1;
  cluster.time.after(random.between(0, 20), () => {
    if (cluster.process(peer) !== process) return;
    cluster.crash(peer, "process");
    cluster.time.after(random.between(1, 1_000), () => cluster.start(peer));
  });
}

function killHost(cluster: SimCluster<SimNode>, { host }: Machine, millis: number): void {
  host.crash();
  cluster.time.after(millis, () => host.restart());
}

function loseMachine(
  { observer }: SimCluster<SimNode>,
  { nodeId, host }: Machine,
  operator: NodeOperator | null,
): void {
  const member = observer.members.find((one) => one.nodeId === nodeId);
  if (operator === null || member === undefined) return;
  if (operator.lose(member)) host.crash();
}

function transferTo(cluster: SimCluster<SimNode>, to: PeerId): void {
  const leader = cluster.leader();
  if (leader === null) return;
  cluster.within(leader, ({ replica }) => replica.transferLeader(to, () => {}));
}

/** Undrains until no node is draining, across leader changes. */
function undrainAll(cluster: SimCluster<SimNode>, propose: (body: CommandBody) => void): void {
  const leader = cluster.leader();
  const view = leader === null ? undefined : cluster.driver(leader)?.replica.view;
  for (const node of view?.nodes.values() ?? []) {
    if (node.drain !== null) propose({ kind: "undrain-node", nodeId: node.id });
  }
  cluster.time.after(UNDRAIN_MILLIS, () => undrainAll(cluster, propose));
}
