import { createLeaderDuties, type LeaderDuties } from "../../leader/leader-duties.ts";
import { LEADER_DEFAULTS } from "../../leader/settings.ts";
import { err } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { AttemptId, JobId, NodeId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { ControlLink } from "../../platform/control-link.ts";
import type { Replica, ReplicaOptions } from "../../replica/replica.ts";
import { FakeCluster, type FakeNode } from "../../replica/testing/fake-cluster.ts";
import type { Attempt, Job } from "../../state/cluster-state.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { Executor } from "../executor.ts";
import { EXECUTOR_DEFAULTS, type ExecutorSettings } from "../settings.ts";
import { FakeTaskHost } from "./fake-task-host.ts";

const HOP_MILLIS = 1;

export type WorkNode = FakeNode & {
  readonly host: FakeTaskHost;
  readonly duties: LeaderDuties;
  executor: Executor;
  /** If false, the node's calls to the leader are lost. */
  isLinked: boolean;
};

/** A cluster with everything between a submission and its exit code, on virtual time. */
export class WorkCluster extends FakeCluster {
  readonly work: WorkNode[] = [];

  readonly #settings: ExecutorSettings;
  readonly #featureLevel: number;
  readonly #slots = new Map<NodeId, number>();

  constructor(
    size: number,
    {
      featureLevel = FEATURE_LEVEL,
      ...settings
    }: Partial<ExecutorSettings & { featureLevel: number }> = {},
    replica: Partial<ReplicaOptions> = {},
  ) {
    super(size, () => replica);
    this.#featureLevel = featureLevel;
    this.#settings = { ...EXECUTOR_DEFAULTS, ...settings };
    for (const node of this.nodes) {
      this.work.push(this.#createWorkNode(node, new FakeTaskHost(this.world)));
    }
  }

  override start(): void {
    super.start();
    for (const { executor } of this.work) executor.start();
  }

  /** All nodes are registered, and may be given work. */
  settle(): void {
    this.start();
    const isRegistered = ({ replica }: WorkNode): boolean =>
      [...replica.view.nodes.values()].every((node) => node.registered);
    const isReady = this.world.advanceUntil(() => this.work.every(isRegistered));
    if (!isReady) throw new Error("the nodes did not register within 10 s");
    this.world.advance(100);
  }

  /** The fields that the executors have logged. */
  readonly logged: object[] = [];

  leadingNode(): WorkNode {
    const { nodeId } = this.leader();
    const found = this.work.find((node) => node.nodeId === nodeId);
    if (found === undefined) throw new Error(`no node ${nodeId}`);
    return found;
  }

  submit(jobId: string, spec: Partial<JobSpec> = {}, principal?: string): void {
    const bytes = encodeSpec({ ...plainSpec, ...spec });
    this.proposeSoon(
      { kind: "submit-jobs", jobs: [{ jobId: jobId as JobId, spec: bytes }] },
      principal,
    );
  }

  proposeSoon(
    body: Parameters<Replica["propose"]>[0]["body"],
    principal = "user/test:admin",
  ): void {
    this.leadingNode().replica.propose({ principal, body }, () => {});
  }

  job(jobId: string): Job | undefined {
    return this.leadingNode().replica.view.jobs.get(jobId as JobId);
  }

  attempt(id: string): Attempt | undefined {
    return this.leadingNode().replica.view.attempt(id as AttemptId);
  }

  setSlots(node: WorkNode, slots: number): void {
    this.#slots.set(node.nodeId, slots);
    this.restartExecutor(node);
  }

  /** Restarts the agent. The task host and the replica keep running. */
  restartExecutor(node: WorkNode): void {
    node.executor.stop();
    node.executor = this.#createExecutor(node, node.host);
    node.executor.start();
  }

  /** Restarts the whole node. Its task host keeps running. */
  restartNode(node: WorkNode): void {
    node.executor.stop();
    node.duties.stop();
    node.replica.stop({ handOver: false }, () => {});
    this.world.advance(10);
    const found = this.nodes.find(({ nodeId }) => nodeId === node.nodeId) ?? node;
    this.restart(found, (next) => {
      const restarted = this.#createWorkNode(next, node.host);
      this.work[this.work.indexOf(node)] = restarted;
      restarted.executor.start();
    });
  }

  #createWorkNode(node: FakeNode, host: FakeTaskHost): WorkNode {
    const { clock, timers, random } = this.world;
    const { replica, nodeId } = node;
    const logger = { log: () => {} };
    const options = { nodeId, version: "test", replica, clock, timers, random, logger };
    const settings = LEADER_DEFAULTS;
    const leaderLink = { greet: (_: unknown, done: () => void) => timers.soon(done) };
    const duties = createLeaderDuties({
      ...options,
      settings,
      leaderLink,
      notifier: { send: () => {} },
      isDiskLow: () => false,
      results: { read: () => {}, readBlob: () => {} },
    });
    return { ...node, host, duties, executor: this.#createExecutor(node, host), isLinked: true };
  }

  #createExecutor(node: FakeNode, host: FakeTaskHost): Executor {
    const { clock, timers, random } = this.world;
    const { replica, nodeId } = node;
    return new Executor({
      nodeId,
      clusterId: "test-cluster",
      registration: {
        peerId: node.peerId,
        storeId: `store-${node.peerId}`,
        roles: ["server", "worker"],
        rpcAddress: `127.0.0.1:${7170 + node.peerId}`,
        httpAddress: `127.0.0.1:${7180 + node.peerId}`,
        cpuMillis: 4_000,
        memoryBytes: 4 * 1024 ** 3,
        slots: this.#slots.get(nodeId) ?? 4,
        labels: {},
        featureLevel: this.#featureLevel,
        version: "test",
      },
      feed: {
        get view() {
          return replica.view;
        },
        subscribe: (listener) => replica.listen(listener),
      },
      specOf,
      taskHost: host,
      controlLink: this.#linkOf(nodeId),
      logger: { log: (_level, _message, fields = {}) => this.logged.push(fields) },
      stats: () => ({ memoryUsedBytes: 0, cpuUsedMillis: 0 }),
      onOutvoted: () => {
        throw new Error(`${nodeId} has another state than the others`);
      },
      settings: this.#settings,
      clock,
      timers,
      random,
    });
  }

  /**
   * Calls whichever node claims to lead, with one hop of delay. Unlinked nodes lose their calls.
   */
  #linkOf(nodeId: NodeId): ControlLink {
    const call = (invoke: (duties: LeaderDuties) => void, fail: () => void): void => {
      const self = this.work.find((node) => node.nodeId === nodeId);
      if (self?.isLinked !== true) return;
      const leader = this.work.find(({ replica }) => replica.status().role === "leader");
      const speak = leader === undefined ? fail : () => invoke(leader.duties);
      this.world.timers.after(HOP_MILLIS, speak);
    };
    const lost = err(nlError("no_leader", "nobody leads"));
    return {
      heartbeat: (beat, done) =>
        call(
          (to) => to.heartbeat(beat, done),
          () => done(lost),
        ),
      report: (reports, done) =>
        call(
          (to) => to.report(reports, done),
          () => done(lost),
        ),
      register: (node, done) =>
        call(
          (to) => to.register(node, done),
          () => done(lost),
        ),
    };
  }
}

const plainSpec: JobSpec = {
  ...SPEC_DEFAULTS,
  name: "",
  command: ["true"],
  image: "",
  env: {},
  labels: {},
};
