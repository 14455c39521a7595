import { err, ok } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { NOBODY, type NodeId } from "../../model/ids.ts";
import type { HostLink } from "../../platform/host-link.ts";
import { RemoteExecutor } from "../remote-executor.ts";
import { EXECUTOR_DEFAULTS } from "../settings.ts";
import { FakeTaskHost } from "./fake-task-host.ts";
import type { WorkCluster } from "./work-cluster.ts";

const HOP_MILLIS = 1;
const UNREACHABLE = err(nlError("unreachable", "no server answers"));

/** A worker node of a `WorkCluster`, as large as its servers. */
export class WorkWorker {
  readonly nodeId: NodeId;
  readonly host: FakeTaskHost;
  /** If false, the node's calls to the leader fail, also a poll that is open. */
  isLinked = true;
  readonly #cluster: WorkCluster;
  #executor: RemoteExecutor;

  constructor(cluster: WorkCluster, nodeId: NodeId) {
    this.#cluster = cluster;
    this.nodeId = nodeId;
    this.host = new FakeTaskHost(cluster.world);
    this.#executor = this.#startExecutor();
  }

  /** Restarts the agent. The task host keeps running. */
  restart(): void {
    this.#executor.stop();
    this.#executor = this.#startExecutor();
  }

  #startExecutor(): RemoteExecutor {
    const { clock, timers } = this.#cluster.world;
    const executor = new RemoteExecutor({
      nodeId: this.nodeId,
      registration: {
        peerId: NOBODY,
        storeId: `store-${this.nodeId}`,
        roles: ["worker"],
        labels: {},
        rpcAddress: "127.0.0.1:7271",
        httpAddress: "",
        featureLevel: FEATURE_LEVEL,
        version: "test",
        cpuMillis: 4_000,
        memoryBytes: 4 * 1024 ** 3,
        slots: 4,
      },
      taskHost: this.host,
      link: { holdTasks: (...call) => timers.after(HOP_MILLIS, () => this.#holdTasks(...call)) },
      controlLink: { register: (...call) => this.#cluster.leadingNode().duties.register(...call) },
      clock,
      timers,
      logger: { log: () => {} },
      stats: () => ({ memoryUsedBytes: 0, cpuUsedMillis: 0, lowDisk: false }),
      onServers: () => {},
      onRejected: () => {},
      settings: EXECUTOR_DEFAULTS,
    });
    executor.start();
    return executor;
  }

  #holdTasks(...[beat, done]: Parameters<HostLink["holdTasks"]>): void {
    if (!this.isLinked) {
      done(UNREACHABLE);
      return;
    }
    this.#cluster.leadingNode().duties.holdTasks(beat, (orders) => {
      if (!orders.ok) return done(orders);
      const starts = orders.value.starts.map((request) => ({ request, secrets: [] }));
      const answer = ok({ ...orders.value, starts, servers: [] });
      this.#cluster.world.timers.after(HOP_MILLIS, () =>
        done(this.isLinked ? answer : UNREACHABLE),
      );
    });
  }
}
