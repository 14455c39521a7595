import { serversOf } from "../../../engine/api/nodes/worker-session.ts";
import type { Departure } from "../../../engine/executor/departure.ts";
import { RemoteExecutor } from "../../../engine/executor/remote-executor.ts";
import { personalPollMillis } from "../../../engine/executor/settings.ts";
import { ok } from "../../../engine/lib/result.ts";
import type { NlError } from "../../../engine/model/error-code.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { type AttemptId, NOBODY, type NodeId, type PeerId } from "../../../engine/model/ids.ts";
import type { NodeLabels } from "../../../engine/model/jobs/constraints.ts";
import { INSTANCE_IS_COPY, instanceOf } from "../../../engine/model/node/instance.ts";
import type { Clock } from "../../../engine/platform/clock.ts";
import type { Done } from "../../../engine/platform/completion.ts";
import type { HostBeat, HostLink, HostOrders } from "../../../engine/platform/host-link.ts";
import type { Origin } from "../../../engine/platform/leader-calls.ts";
import type { Logger } from "../../../engine/platform/logger.ts";
import type { RegisterNode } from "../../../engine/state/command.ts";
import { type Member, PropertyViolated } from "../checker.ts";
import { withdrawnFrom, withoutWithdrawnStarts } from "../checkers/jobs/withdrawn-starts.ts";
import type { SimCluster } from "../cluster.ts";
import { startWorkerData } from "../store/sim-node-data.ts";
import type { SimStore } from "../store/sim-store.ts";
import { SimProcess } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { Machine } from "./machine.ts";
import { type LeaderCall, leaderCalls } from "./sim-control-link.ts";
import { EXECUTOR_SETTINGS, registrationOf, type SimNode } from "./sim-node.ts";

/** A worker node has no peer id. The network knows it by one that no server reaches. */
export const workerIds = (index: number): Pick<Member, "nodeId" | "peerId"> => ({
  nodeId: `w${index + 1}` as NodeId,
  peerId: (100 + index) as PeerId,
});

export const FIRST_WORKER: NodeId = workerIds(0).nodeId;

/** What a worker that joined with a token for temporary workers has in addition. */
export type TemporaryParts = {
  readonly storeId: string;
  readonly createDeparture: (clock: Clock) => Departure;
  readonly onRejected: () => void;
};

/** The owner of a personal worker controls all that it sends, and sees all that it receives. */
export type PersonalParts = {
  /** Adds the servers' check of its certificate. */
  readonly connect: (call: LeaderCall) => LeaderCall;
  readonly forgeRegistration: (node: RegisterNode) => RegisterNode;
  readonly forgeBeat: (beat: HostBeat) => HostBeat;
  readonly onOrders: (orders: HostOrders) => void;
};

type Options = {
  readonly cluster: SimCluster<SimNode>;
  readonly peerId: PeerId;
  readonly machine: Machine;
  readonly store: SimStore;
  readonly random: SimRandom;
  readonly logger: Logger;
  readonly labels: NodeLabels;
  readonly temporary?: TemporaryParts | undefined;
  readonly personal?: PersonalParts | undefined;
  /** Its task host learns the servers, and calls them while the agent is down. */
  readonly hasLeaseProxy?: boolean | undefined;
  /** The leader has rejected it as a copy. */
  readonly onCopy?: (() => void) | undefined;
  readonly origin?: Origin | undefined;
  /** The level that it supports from its next start; by default the newest. */
  readonly featureLevel?: (() => number) | undefined;
};

/** The leader's orders, and what a checker expects the node to learn from them. */
type HeartbeatReply = HostOrders & { readonly withdrawn: readonly AttemptId[] };

/** The agent of a worker node across its restarts, wired as in `engine/node/worker.ts`. */
export class SimWorker {
  readonly machine: Machine;
  readonly peerId: PeerId;
  readonly #options: Options;
  #process: SimProcess | null = null;
  #executor: RemoteExecutor | null = null;
  #isRetired = false;

  constructor(options: Options) {
    this.machine = options.machine;
    this.peerId = options.peerId;
    this.#options = options;
  }

  get process(): SimProcess | null {
    return this.#process;
  }

  crash(): void {
    this.#options.cluster.observer.traceLine(() => `${this.machine.nodeId} is killed`);
    this.#process?.die();
    this.#process = null;
  }

  /** Stops the agent as a service manager does. */
  stop(): void {
    if (this.#process !== null) this.#executor?.announceStop(() => {});
    this.crash();
  }

  /** The node has left the cluster, and its machine is switched off. */
  retire(): void {
    this.#isRetired = true;
    this.crash();
    this.machine.host.crash();
  }

  /** Repairs every fault. */
  stopFaults(): void {
    if (this.#isRetired) return;
    this.#process?.thaw();
    this.start();
    this.machine.host.stopFaults();
  }

  start(): void {
    if (this.#process !== null || this.#isRetired) return;
    const { cluster, peerId, machine, store, random, logger, temporary, personal } = this.#options;
    const { nodeId, clock } = machine;
    const { origin, hasLeaseProxy = false } = this.#options;
    const process = new SimProcess({ time: cluster.time, afterTurn() {}, onSelfKill() {} });
    this.#process = process;
    cluster.observer.traceLine(() => `${nodeId} starts`);
    const timers = clock.timersOf(process);
    const toLeader = leaderCalls(cluster, { peerId, process }, () => random.pick(cluster.peers));
    const call = personal?.connect(toLeader) ?? toLeader;
    const shared = { nodeId, clock, timers, logger };
    const ports = store.open({ nodeId, peerId, process, machine }, call);
    const taskHost = machine.host.connect(process);
    const instance = instanceOf(this.#options);
    const sync: typeof ports.sync = (report, done) => ports.sync({ ...report, instance }, done);
    const data = startWorkerData({ ...shared, taskHost }, { ...ports, sync }, { cluster, call });
    let withdrawn: readonly AttemptId[] = [];
    const holdTasks: HostLink["holdTasks"] = (beat, done) =>
      call<HeartbeatReply>(
        (answer) => {
          if (answer.ok && answer.value.granted) withdrawn = answer.value.withdrawn;
          if (answer.ok) personal?.onOrders(answer.value);
          done(answer);
        },
        (leader, answer) => {
          const sent = personal?.forgeBeat(beat) ?? { ...beat, source: origin?.source };
          serve(leader, { beat: sent, hasLeaseProxy }, answer);
        },
      );
    const featureLevel = this.#options.featureLevel?.() ?? FEATURE_LEVEL;
    this.#executor = new RemoteExecutor({
      ...shared,
      registration: {
        ...registrationOf(nodeId, NOBODY),
        ...(temporary && { storeId: temporary.storeId }),
        roles: ["worker"],
        labels: this.#options.labels,
        featureLevel,
      },
      taskHost: withoutWithdrawnStarts(data.taskHost, () => withdrawn),
      link: { holdTasks },
      controlLink: {
        register: (node, done) =>
          call(done, ({ duties }, answer) =>
            duties.register(personal?.forgeRegistration(node) ?? node, answer, origin),
          ),
      },
      stats: () => ({ memoryUsedBytes: 0, cpuUsedMillis: 0, lowDisk: false }),
      onServers: () => {},
      departure: temporary?.createDeparture(clock),
      onRejected: ({ code, message }) => {
        const { onCopy } = this.#options;
        if (code === INSTANCE_IS_COPY && onCopy !== undefined) return onCopy();
        if (personal !== undefined || featureLevel < OLDEST_LEVEL) return;
        if (temporary !== undefined) return temporary.onRejected();
        throw new PropertyViolated("members stay", `${nodeId} is rejected: ${message}`);
      },
      idlePollMillis: personal && personalPollMillis(EXECUTOR_SETTINGS),
      settings: EXECUTOR_SETTINGS,
    });
    this.#executor.start();
  }
}

function serve(
  { duties, replica }: SimNode,
  { beat, hasLeaseProxy }: { readonly beat: HostBeat; readonly hasLeaseProxy: boolean },
  done: Done<HeartbeatReply, NlError>,
): void {
  duties.holdTasks(beat, (orders) => {
    if (!orders.ok) return done(orders);
    const starts = orders.value.starts.map((request) => ({ request, secrets: [] }));
    const withdrawn = withdrawnFrom(replica.view, beat.nodeId);
    const servers = hasLeaseProxy ? serversOf(replica.view) : [];
    done(ok({ ...orders.value, starts, servers, withdrawn }));
  });
}
