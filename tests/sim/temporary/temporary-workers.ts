import { Departure } from "../../../engine/executor/departure.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { type JobId, mintJobId, type NodeId, type PeerId } from "../../../engine/model/ids.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { RECORD_KINDS } from "../../../engine/state/record-kinds.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { type Member, must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { scriptCommand } from "../node/sim-task.ts";
import type { SimWorker, TemporaryParts } from "../node/sim-worker.ts";
import type { Workload } from "../node/workload.ts";
import type { SimRandom } from "../world/sim-random.ts";

type Options = {
  readonly cluster: SimCluster<SimNode>;
  readonly workload: Workload;
  readonly random: SimRandom;
  readonly createWorker: (
    ids: Pick<Member, "nodeId" | "peerId">,
    temporary: TemporaryParts,
  ) => SimWorker;
};

const TOKEN = { tokenId: "temporary", secretHash: "hash" };
const JOBS_PER_WORKER = 2;
/** Above the ids of the other worker nodes. */
const FIRST_PEER = 1_000;
/** A permanent worker stays lost for longer than a temporary one is kept. */
const PERMANENT_OUTAGE_MILLIS = 16_000;

/** Most workers reach one of their limits. `reclaimed` is a signal and then a power cut. */
const ENDINGS = [
  ...(["limit", "limit", "limit", "limit", "limit", "limit"] as const),
  ...(["signal", "signal", "reclaimed", "power", "outage", "never-started"] as const),
];

/** Temporary workers that join, run jobs and disappear in every way, and the checks of that. */
export class TemporaryWorkers {
  readonly #options: Options;
  readonly #commands: RepeatedCommands;
  /** Every name that a temporary worker has had, by store id. */
  readonly #names = new Map<string, NodeId>();
  readonly #removed = new Set<NodeId>();
  readonly #running = new Set<SimWorker>();
  readonly #unfinished = new Set<JobId>();
  #awaitedJoins = 0;

  constructor(options: Options) {
    this.#options = options;
    this.#commands = new RepeatedCommands(options.cluster, options.random);
  }

  start(count: number, withinMillis: number, permanent: readonly SimWorker[]): void {
    const { cluster, random } = this.#options;
    const { time } = cluster;
    this.#awaitedJoins = count;
    const token = { ...TOKEN, role: "worker", temporary: true, lifetimeMillis: 3_600_000 } as const;
    this.#commands.until({ kind: "create-join-token", ...token, uses: count }, () => {
      for (let i = 0; i < count; i++) {
        time.after(random.between(500, withinMillis), () => this.#join(i));
      }
    });
    for (let i = 0; i < count * JOBS_PER_WORKER; i++) {
      time.after(random.between(500, withinMillis), () => this.#submit());
    }
    for (const worker of permanent) {
      time.after(2_000, () => this.#interrupt(worker, PERMANENT_OUTAGE_MILLIS));
    }
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    for (const fact of facts) {
      if (fact.kind === "node-changed") this.#noteName(view, fact.nodeId);
      if (fact.kind === "node-removed") this.#onRemoved(fact.nodeId);
      if (fact.kind === "job-changed") this.#checkJob(view, fact.jobId);
    }
  }

  /** Empty when every job has completed, and nothing is left of any temporary worker. */
  unmetCondition(view: ClusterView): string {
    if (this.#awaitedJoins > 0) return `${this.#awaitedJoins} workers have not joined`;
    if (this.#unfinished.size > 0) return `${this.#unfinished.size} jobs have not completed`;
    const [running] = this.#running;
    if (running !== undefined) return `${running.machine.nodeId} is still running`;
    const { cluster } = this.#options;
    const contacts = cluster.peers.map((peer) => [
      ...(cluster.driver(peer)?.duties.contacts().keys() ?? []),
    ]);
    const records = RECORD_KINDS.map((kind) => [...view.records(kind).values()]);
    const stored = JSON.stringify([contacts, records]);
    const kept = [...this.#names.values()].find((nodeId) => stored.includes(`"${nodeId}"`));
    return kept === undefined ? "" : `the state or the leader still has ${kept}`;
  }

  #join(index: number): void {
    const storeId = `temporary-${index}`;
    const addresses = { rpcAddress: `${storeId}:7171`, httpAddress: "" };
    const version = { featureLevel: FEATURE_LEVEL, version: "sim" };
    const node = { name: "", storeId, seat: "voter", ...addresses, ...version } as const;
    this.#commands.until({ kind: "redeem-join-token", ...TOKEN, node }, (outcome) => {
      const nodeId = this.#names.get(storeId);
      must(outcome.kind === "ok" && nodeId !== undefined, "joining", () => `${storeId} failed`);
      this.#awaitedJoins -= 1;
      this.#options.cluster.observer.coverage.joins += 1;
      const peerId = (FIRST_PEER + index) as PeerId;
      if (nodeId !== undefined) this.#run({ nodeId, peerId }, storeId);
    });
  }

  #run(ids: Pick<Member, "nodeId" | "peerId">, storeId: string): void {
    const { cluster, random, createWorker } = this.#options;
    const ending = random.pick(ENDINGS);
    if (ending === "never-started") return;
    const limits = {
      idleExitMillis: random.pick([100, 400]),
      lifetimeMillis: random.pick([null, 1_000, 2_500]),
    };
    let departure: Departure | null = null;
    const switchOff = (): void => {
      if (this.#running.delete(worker)) worker.retire();
    };
    const worker = createWorker(ids, {
      storeId,
      createDeparture: (clock) => {
        departure = new Departure(clock, limits);
        return departure;
      },
      onRejected: () => {
        must(this.#removed.has(ids.nodeId), "members stay", () => `${ids.nodeId} is rejected`);
        cluster.time.soon(switchOff);
      },
    });
    this.#running.add(worker);
    worker.start();
    cluster.time.after(random.between(100, 1_200), () => {
      if (ending === "signal" || ending === "reclaimed") departure?.leave("signal", 300);
      if (ending === "reclaimed") cluster.time.after(random.between(100, 700), switchOff);
      if (ending === "power") switchOff();
      if (ending === "outage") this.#interrupt(worker, random.pick([1_000, 4_000, 12_000]));
    });
  }

  #interrupt(worker: SimWorker, millis: number): void {
    worker.crash();
    worker.machine.host.crash();
    this.#options.cluster.time.after(millis, () => {
      worker.machine.host.restart();
      worker.start();
    });
  }

  #submit(): void {
    const { random, workload } = this.#options;
    const runMillis = random.pick([5, 50, 300, 900]);
    const spec = specWith({
      driver: "plain",
      isOnLostExplicit: true,
      command: scriptCommand({ runMillis, exitCode: 0, exitsOnTerm: true }),
      killGraceMillis: 50,
      ...random.pick([{}, {}, {}, { timeoutMillis: 60_000 }, { lostAfterMillis: 2_500 }]),
      ...(random.chance(0.05) ? { lostAfterMillis: 3_600_000, timeoutMillis: 60_000 } : {}),
    });
    const jobId = mintJobId((n) => random.below(n));
    this.#unfinished.add(jobId);
    const body = { kind: "submit-jobs", jobs: [{ jobId, spec: encodeSpec(spec) }] } as const;
    workload.submit({ body, jobIds: [jobId] });
  }

  #noteName(view: ClusterView, nodeId: NodeId): void {
    const node = view.nodes.get(nodeId);
    if (!node?.isTemporary || this.#names.has(node.storeId)) return;
    must(!this.#removed.has(nodeId), "names are used once", () => `${nodeId} joins again`);
    this.#names.set(node.storeId, nodeId);
  }

  #onRemoved(nodeId: NodeId): void {
    const isTemporary = this.#names.values().some((name) => name === nodeId);
    must(isTemporary, "members stay", () => `${nodeId} is removed, but was not temporary`);
    this.#removed.add(nodeId);
  }

  #checkJob(view: ClusterView, jobId: JobId): void {
    const job = view.jobs.get(jobId);
    if (job === undefined || !this.#unfinished.has(jobId)) return;
    must(job.state !== "failed", "no job is lost", () => `${jobId} failed: ${job.reason}`);
    if (job.state === "completed") this.#unfinished.delete(jobId);
    const node = job.run?.nodeId ? view.nodes.get(job.run.nodeId) : undefined;
    if (!node?.isTemporary) return;
    if (job.state === "completed") this.#options.cluster.observer.coverage.temporaryRuns += 1;
    const { timeoutMillis, lostAfterMillis } = specOf(job.spec);
    const isTooLong = lostAfterMillis > 60_000 || (timeoutMillis === 60_000 && node.endsAt > 0);
    must(!isTooLong, "long jobs avoid temporary workers", () => `${jobId} is on ${node.id}`);
  }
}
