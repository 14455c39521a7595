import { attemptId } from "../../../engine/model/ids.ts";
import { jobInputs } from "../../../engine/scheduler/inputs/job-inputs.ts";
import type { ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { taskSpec } from "../../../engine/state/jobs/task-spec.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import type { Range } from "./ledger.ts";

type Exit = { readonly exitCode: number; readonly carriedResult?: string };

/** The steps of `load`, and the source and the sinks outside the cluster, which no restore rewinds. */
export class Worker {
  /** The source has the rows from 1 to this one. */
  rows = 0;
  failureRate: number;
  /** How often each row was written to each sink, from row 1 on. */
  readonly sinks: Readonly<Record<string, number[]>> = { a: [], b: [] };
  /** What each attempt has left for the steps after it. */
  readonly #ranges = new Map<string, Range>();
  readonly #random: SimRandom;

  constructor(random: SimRandom, failureRate: number) {
    this.#random = random;
    this.failureRate = failureRate;
  }

  /** The last row up to which no sink has a gap. */
  get loadedUntil(): number {
    const sinks = Object.values(this.sinks);
    let rows = 0;
    while (sinks.every((sink) => sink[rows])) rows += 1;
    return rows;
  }

  /** Runs the latest attempt of a job. One that fails may have written some of its rows. */
  run(view: ClusterView, job: Job): Exit {
    const { env, after, carry, emptyOnExit } = taskSpec(view, job, specOf(job.spec));
    const range =
      after.length === 0
        ? { from: Number(env["NL_PREVIOUS_RESULT"] ?? 0), to: this.rows }
        : this.#input(view, job);
    if (range === undefined) return { exitCode: 1 };
    const fails = this.#random.chance(this.failureRate);
    this.#write(env["SINKS"] ?? "", fails ? { ...range, to: range.to - 1 } : range);
    if (fails) return { exitCode: 1 };
    if (emptyOnExit > 0 && range.to === range.from) return { exitCode: emptyOnExit };
    this.#ranges.set(attemptId(job.id, job.run?.attempt ?? 0), range);
    return { exitCode: 0, ...(carry && { carriedResult: `${range.to}` }) };
  }

  #input(view: ClusterView, job: Job): Range | undefined {
    const [producer] = jobInputs(view, job).flatMap(({ parts }) => parts);
    return producer?.isCompleted ? this.#ranges.get(producer.attempt?.id ?? "") : undefined;
  }

  #write(names: string, { from, to }: Range): void {
    for (const name of names) {
      const sink = this.sinks[name] ?? [];
      for (let row = from; row < to; row++) sink[row] = (sink[row] ?? 0) + 1;
    }
  }
}
