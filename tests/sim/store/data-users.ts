import { planRerun } from "../../../engine/api/reruns/plan-rerun.ts";
import { rerunSpec } from "../../../engine/api/reruns/rerun-job.ts";
import { type JobId, mintJobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { FLOW } from "../../../engine/state/flows/flow.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { dependentOf, rerunDependencies } from "../../../engine/state/lineage/dependency-runs.ts";
import type { SimCluster } from "../cluster.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { changedRerun, FAILED_STEPS } from "./changed-rerun.ts";
import { hasFinished, isArray, type JobHistory, type PastJob } from "./job-history.ts";
import type { StoreCounter } from "./store-coverage.ts";
import { type DataMix, dataSpec, unreliableFlow } from "./store-workload.ts";

type User = { readonly mix: DataMix; readonly commands: RepeatedCommands };

/** Files of the first may exceed a store's limit by themselves, and the limit for copies. */
const MIXES: Readonly<Record<string, Omit<DataMix, "upload">>> = {
  "user/ann": {
    filesBytes: [60_000, 120_000, 120_000, 200_000, 900_000, 10_000_000],
    outputBytes: [0, 20_000, 300_000],
  },
  "user/bob": { filesBytes: [30_000, 60_000, 90_000], outputBytes: [0, 0, 20_000, 300_000] },
  "user/eve": { filesBytes: [1_000, 20_000, 40_000], outputBytes: [0, 100] },
};
const ACTIONS = [
  ...(["flow", "flow", "single", "single", "remove", "remove", "remove"] as const),
  ...(["follow", "follow", "follow", "rerun", "rerun"] as const),
  ...(["rerun-flow", "rerun-flow", "rerun-flow"] as const),
];
const FIRST_FLOWS = 3;
const PAUSE_MILLIS = [30, 350] as const;

/** Users who fill the stores, and then remove, follow and rerun their finished jobs. */
export class DataUsers {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #history: JobHistory;
  readonly #users = new Map<string, User>();
  #isStopped = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom, history: JobHistory) {
    this.#cluster = cluster;
    this.#random = random;
    this.#history = history;
    for (const [principal, sizes] of Object.entries(MIXES)) {
      const commands = new RepeatedCommands(cluster, random, principal);
      this.#users.set(principal, { mix: { ...sizes, upload: null }, commands });
    }
  }

  get unanswered(): number {
    return this.#users.values().reduce((sum, { commands }) => sum + commands.unanswered, 0);
  }

  start(): void {
    for (let i = 0; i < FIRST_FLOWS; i++) this.#cluster.time.after(200, () => this.#submitFlow());
    this.#actLater();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #actLater(): void {
    this.#cluster.time.after(this.#random.between(...PAUSE_MILLIS), () => {
      if (this.#isStopped) return;
      const leader = this.#cluster.leader();
      const view = leader === null ? undefined : this.#cluster.driver(leader)?.replica.view;
      if (view !== undefined) this.#act(view);
      this.#actLater();
    });
  }

  #act(view: ClusterView): void {
    const action = this.#random.pick(ACTIONS);
    const finished = this.#history
      .all()
      .filter((job) => this.#users.has(job.owner) && hasFinished(job));
    const kept = finished.filter(({ id }) => view.jobs.has(id));
    const producers = finished.filter(({ spec }) => spec.artifacts.length > 0);
    const withOne = (jobs: readonly PastJob[], act: (job: PastJob) => void): void => {
      if (jobs.length > 0) act(this.#random.pick(jobs));
    };
    if (action === "flow") this.#submitFlow();
    if (action === "single") this.#submitSingle();
    if (action === "remove") withOne(kept, (job) => this.#remove(job, view));
    if (action === "follow") withOne(producers, (job) => this.#follow(job, view));
    if (action === "rerun") withOne(kept, (job) => this.#rerun(job, view));
    if (action === "rerun-flow") this.#rerunFlow(view);
  }

  #submitFlow(): void {
    const { mix, commands } = this.#random.pick([...this.#users.values()]);
    commands.until(unreliableFlow(this.#random, mix).body, () => {});
  }

  #submitSingle(): void {
    const { mix, commands } = this.#random.pick([...this.#users.values()]);
    commands.until(this.#submission(dataSpec(this.#random, mix)), () => {});
  }

  /** As `nl rm`, which removes the elements of an array first. */
  #remove(job: PastJob, view: ClusterView): void {
    const body = { kind: "remove-job", jobId: job.id } as const;
    const remove = (): void =>
      this.#send(job.owner, body, job.element === null ? "removedJobs" : "removedElements");
    const record = view.jobs.get(job.id);
    if (!isArray(job) || record === undefined || view.neededBy(record) !== null) {
      remove();
      return;
    }
    const elements = this.#history.all().filter(({ element }) => element?.array === job.id);
    const jobIds = elements.map(({ id }) => id);
    const commands = this.#users.get(job.owner)?.commands;
    commands?.until({ kind: "collect-jobs", jobIds, rule: "request" }, remove);
  }

  /** As `nl run --after`, sometimes by another user. */
  #follow(job: PastJob, view: ClusterView): void {
    const random = this.#random;
    const owner = random.chance(0.9) ? job.owner : random.pick([...this.#users.keys()]);
    const mix = this.#users.get(owner)?.mix;
    if (mix === undefined) return;
    const when = random.pick(["any", job.state === "completed" ? "success" : "failure"] as const);
    const spec = { ...dataSpec(random, mix), name: "follow", after: [{ job: job.id, when }] };
    this.#send(owner, this.#submission(spec), view.jobs.has(job.id) ? "lateFollowers" : "orphans");
  }

  /** As `nl rerun`, with `--failed` for most arrays that have failed. */
  #rerun({ id, owner, spec, state }: PastJob, view: ClusterView): void {
    const job = view.jobs.get(id);
    if (job === undefined) return;
    const onlyFailed = state !== "completed" && this.#random.chance(0.8);
    const after = rerunDependencies(view, dependentOf(view, job), spec.after);
    const again = rerunSpec(view, job, { onlyFailed, after });
    const isPartial = (again.array?.only.length ?? 0) > 0;
    this.#send(owner, this.#submission(again, id), isPartial ? "partialReruns" : "jobReruns");
  }

  /** As `nl flow rerun`, mostly with `--failed`, and often with an edited file. */
  #rerunFlow(view: ClusterView): void {
    const flowId = this.#newId();
    const isChanged = this.#random.chance(1 / 3);
    const plans = [...view.records(FLOW).values()].flatMap((flow) => {
      const request = isChanged ? changedRerun(this.#random, view, flow) : FAILED_STEPS;
      const plan = planRerun(view, flow, { ...request, flowId });
      return plan.ok ? { owner: flow.principal, flow: plan.value.flow } : [];
    });
    if (plans.length === 0) return;
    const { owner, flow } = this.#random.pick(plans);
    const counter = isChanged ? "changedReruns" : "flowReruns";
    this.#send(owner, { kind: "submit-flow", flow, mayUseAll: false }, counter);
  }

  #send(owner: string, body: CommandBody, counter: StoreCounter): void {
    const { observer } = this.#cluster;
    this.#users.get(owner)?.commands.until(body, (outcome) => {
      if (outcome.kind === "ok") observer.coverage[counter] += 1;
    });
  }

  #submission(spec: JobSpec, rerunOf?: JobId): CommandBody {
    const job = { jobId: this.#newId(), spec: encodeSpec(spec) };
    return { kind: "submit-jobs", jobs: [rerunOf === undefined ? job : { ...job, rerunOf }] };
  }

  #newId(): JobId {
    return mintJobId((n) => this.#random.below(n));
  }
}
