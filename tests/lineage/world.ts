import type { JobId, UnixMillis } from "../../engine/model/ids.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import type { Job } from "../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../engine/state/command.ts";
import { flowById } from "../../engine/state/flows/flow.ts";
import { specOf } from "../../engine/state/jobs/spec-of.ts";
import { job, specWith } from "../../engine/state/testing/test-cluster.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { ApiCluster } from "./api-cluster.ts";
import { type End, indexesOf, ModelRun, type Step, type Work } from "./model.ts";

export const FLOW_TIMEOUT_MILLIS = 5_000;

/** A run of the model, with what nl calls it. */
export type Subject = {
  readonly model: ModelRun;
  readonly flowIds: string[];
  /** Null if no schedule started it. */
  readonly at: UnixMillis | null;
  /** The same for the full reruns of a scheduled run. It grows with each backfill. */
  round: number;
  /** A full rerun of its flow has been submitted. */
  isSuperseded: boolean;
};

export type Known = { readonly id: JobId; readonly work: Work; readonly subject: Subject };

/** nl differs from the model. `kind` names the reader. */
export class Mismatch extends Error {
  readonly kind: string;

  constructor(kind: string, found: unknown, expected: unknown) {
    super(`${kind}: nl has ${JSON.stringify(found)}, the model ${JSON.stringify(expected)}`);
    this.kind = kind;
  }
}

/** One flow in nl and in the model, and the correspondence between their jobs and its work. */
export class World {
  readonly random: SimRandom;
  readonly nl = new ApiCluster();
  readonly steps: readonly Step[];
  readonly isScheduled: boolean;
  readonly subjects: Subject[] = [];
  readonly known = new Map<string, Known>();
  /** The job that has computed the files of an element again, by `WORK_ID/INDEX`. */
  readonly copies = new Map<string, JobId>();
  /** Jobs that a rerun by their id or a backfill has taken out of the dead-letter queue. */
  readonly retried = new Set<string>();
  readonly trace: string[] = [];
  readonly #ids = new Map<Work, JobId>();
  #lastId = 0;

  constructor(seed: number) {
    this.random = new SimRandom(seed, "lineage");
    this.steps = randomSteps(this.random);
    this.isScheduled = this.random.chance(0.5);
    this.trace.push(...this.steps.map(describeStep));
  }

  newId = (): JobId => job(++this.#lastId);
  idOf = (work: Work): JobId => this.#ids.get(work) as JobId;
  stored = (work: Work): Job | undefined => this.nl.state.jobs.get(this.idOf(work));

  /** The run that stands for a scheduled time: the newest flow of its last backfill. */
  newestAt(at: UnixMillis): Subject | undefined {
    const lastFlow = ({ flowIds }: Subject): number => Number(flowIds.at(-1));
    const runs = this.subjects.filter((one) => one.at === at);
    return runs.sort((a, b) => a.round - b.round || lastFlow(a) - lastFlow(b)).at(-1);
  }

  noteBackfill(at: UnixMillis): void {
    for (const [id, { subject }] of this.known) if (subject.at === at) this.retried.add(id);
  }

  expect(kind: string, found: unknown, expected: unknown): void {
    if (!Bun.deepEquals(found, expected)) throw new Mismatch(kind, found, expected);
  }

  /** The id of the job or array that has the files of an element. */
  holderOf(work: Work, index: number): JobId {
    return this.copies.get(`${this.idOf(work)}/${index}`) ?? this.idOf(work);
  }

  /** The job or element that has those files, unless it has been deleted. */
  filesOf(work: Work, index: number): Job | undefined {
    const id = this.holderOf(work, index);
    return work.step.isArray ? this.nl.state.element(id, index) : this.nl.state.jobs.get(id);
  }

  /** Whether any job or element of the run has been deleted. */
  hasDeletions({ model }: Subject): boolean {
    const lacksElement = (work: Work) =>
      [...work.elements.keys()].some((i) => !this.filesOf(work, i));
    return model.works.some((work) => !this.stored(work) || lacksElement(work));
  }

  file(versions: (step: Step) => number): readonly { name: string; spec: JobSpec }[] {
    return this.steps.map((step) => ({ name: step.name, spec: specFor(step, versions(step)) }));
  }

  apply(body: CommandBody): boolean {
    const [outcome] = this.nl.apply(body).outcomes;
    this.observe();
    return outcome?.kind === "ok";
  }

  /** Adds the jobs of a new flow to the model, as a run of its own or as a part of `continued`. */
  addFlow(flowId: string, at: UnixMillis | null, continued?: Subject): Subject {
    const subject = continued ?? {
      model: new ModelRun(this.steps),
      flowIds: [],
      at,
      round: this.subjects.length,
      isSuperseded: false,
    };
    if (continued === undefined) this.subjects.push(subject);
    subject.flowIds.push(flowId);
    subject.model.hasTimedOut = false;
    for (const { jobId } of flowById(this.nl.state, flowId)?.jobs ?? []) {
      if (!this.known.has(jobId)) this.addJob(jobId, subject, {});
    }
    this.observe();
    return subject;
  }

  addJob(id: JobId, subject: Subject, rerun: { repeated?: Work; isForced?: boolean }): Work {
    const { spec, submittedIndex, links } = this.nl.state.jobs.get(id) as Job;
    const { name, array, command } = specOf(spec);
    const step = this.steps.find((one) => one.name === name) as Step;
    const work: Work = {
      step,
      indexes: array?.only.length ? array.only : indexesOf(step),
      isFull: !array?.only.length,
      isOfFlow: rerun.repeated === undefined,
      isForced: rerun.isForced ?? false,
      version: Number(command[1]),
      submittedAt: submittedIndex,
      awaits: subject.model.awaits(step, rerun.repeated),
      elements: new Map(),
    };
    subject.model.works.push(work);
    this.known.set(id, { id, work, subject });
    this.#ids.set(work, id);
    this.retried.add(links?.rerunOf ?? "");
    this.trace.push(`  ${id} is ${name}[${work.indexes}] of run ${this.subjects.indexOf(subject)}`);
    return work;
  }

  /** Reports to the model what has begun and ended. Which step starts when is tested elsewhere. */
  observe(): void {
    for (const known of this.known.values()) {
      const record = known.work.end === undefined ? this.stored(known.work) : undefined;
      if (record !== undefined) this.#observeJob(known, record);
    }
  }

  #observeJob({ id, work, subject }: Known, record: Job): void {
    const { state } = this.nl;
    if (record.links?.elements) work.tookInputsAt ??= state.appliedIndex;
    for (const index of work.indexes) {
      const element = work.step.isArray ? state.element(id, index) : record;
      const end = element && endOf(element, work, subject);
      if (end !== undefined) work.elements.set(index, end);
    }
    const end = endOf(record, work, subject);
    if (end === undefined) return;
    Object.assign(work, { end, endedAt: state.appliedIndex });
    this.trace.push(`  ${id} ${end}`);
  }
}

function endOf({ state, reason, links }: Job, { step }: Work, { model }: Subject): End | undefined {
  if (state !== "completed" && state !== "failed" && state !== "cancelled") return undefined;
  if (reason !== "skipped" || links?.array) return state;
  const isAlarm = step.after.some(({ when }) => when === "failure");
  return isAlarm && !model.hasTimedOut ? "skipped" : "held-back";
}

function randomSteps(random: SimRandom): readonly Step[] {
  const steps: Step[] = [];
  const add = (name: string, fields: Partial<Step>): void => {
    const isArray = !fields.isGate && random.chance(0.35);
    const size = isArray ? 2 + random.below(2) : 1;
    const plain = { after: [], isFinally: false, mayFail: false, isGate: false };
    steps.push({ name, size, isArray, ...plain, ...fields });
  };
  for (const name of ["a", "b", "c", "d"].slice(0, 2 + random.below(3))) {
    const after = steps
      .filter((step) => random.chance(step === steps.at(-1) ? 0.8 : 0.4))
      .map((step) => ({ step, when: random.chance(0.85) ? "success" : "any" }) as const);
    add(name, { after, isGate: random.chance(0.15), mayFail: random.chance(0.1) });
  }
  if (random.chance(0.15)) add("alarm", { after: [{ step: random.pick(steps), when: "failure" }] });
  if (random.chance(0.3)) add("last", { isFinally: true });
  return steps;
}

const specFor = (step: Step, version: number): JobSpec =>
  specWith({
    name: step.name,
    command: ["echo", `${version}`],
    result: "result.json",
    after: step.after.map(({ step: { name }, when }) => ({ job: name, when })),
    array: step.isArray ? { count: step.size, maxParallel: 0, items: [], only: [] } : null,
    isFinally: step.isFinally,
    allowFailure: step.mayFail,
    approve: step.isGate ? "Continue?" : "",
    flowTimeoutMillis: FLOW_TIMEOUT_MILLIS,
  });

function describeStep({ name, size, isArray, after, ...flags }: Step): string {
  const edges = after.map(({ step, when }) => `${step.name}:${when}`);
  const set = Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? flag : []));
  return `step ${name}${isArray ? `[${size}]` : ""} after [${edges}] ${set}`;
}
