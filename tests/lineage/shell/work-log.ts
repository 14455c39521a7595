import { assert } from "../../../engine/lib/assert.ts";
import { EMPTY_CODE } from "../loads/graph.ts";
import type { Exit, Task } from "../loads/load-cluster.ts";
import { hasSink, isSecondInput, type Step } from "./flow.ts";
import type { Scenario } from "./scenario.ts";

/** What one attempt of a step of `load` has done. */
export type Attempt = {
  readonly step: Step;
  readonly task: Task;
  readonly now: number;
  readonly rows: readonly number[];
  readonly result: "ok" | "closed" | "failed";
};

/**
 * What the steps' own output shows about a scheduled time.
 * - `partial`: a step that the user requires did not run.
 * - `idle`: the poll found no rows. `unpaired`: it found some, but the second input was missing.
 */
export type Work = "done" | "partial" | "idle" | "unpaired" | "failed";

/** The user's programs as nl runs them, and what they leave in their sinks and their log. */
export class WorkLog {
  readonly attempts: Attempt[] = [];
  /** For each sink, the rows that it has. Those of `report` are scheduled times. */
  readonly sinks = new Map<string, Set<number>>();
  /** The times whose fault an operator has removed. */
  readonly fixed = new Set<number>();
  readonly #scenario: Scenario;
  /** The latest attempt of each step, by scheduled time. */
  readonly #latest = new Map<number, Map<Step, Attempt>>();
  /** The artifact of each attempt. */
  readonly #files = new Map<string, readonly number[]>();

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
  }

  isClosed(at: number, name: string): boolean {
    const { incidents } = this.#scenario;
    return incidents.some((one) => one.kind === "closed" && one.at === at && one.step === name);
  }

  latestOf(at: number): readonly Attempt[] {
    return [...(this.#latest.get(at)?.values() ?? [])];
  }

  /** Call it before all steps of a time run again. */
  restart(at: number): void {
    this.#latest.delete(at);
  }

  /** Null until a step of that time has failed, or its rows have been read. */
  workOf(at: number): Work | null {
    const latest = this.latestOf(at);
    const isClosed = (test: (step: Step) => boolean) =>
      latest.some(({ step, result }) => result === "closed" && test(step));
    if (latest.some(({ result }) => result === "failed")) return "failed";
    if (!latest.some(({ step }) => step.kind === "read")) return null;
    if (isClosed(({ kind }) => kind === "read")) return "idle";
    if (isClosed(isSecondInput)) return "unpaired";
    const required = this.#scenario.flow.steps.filter(hasSink);
    return required.every((step) => this.#latest.get(at)?.has(step)) ? "done" : "partial";
  }

  run(task: Task, now: number): Exit {
    if (task.schedule === "report") {
      this.#append("report", [task.at]);
      return { exitCode: 0 };
    }
    const step = this.#scenario.flow.steps.find(({ name }) => name === task.env["STEP"]);
    assert(step !== undefined, "a task belongs to a step");
    const rows = step.kind === "read" ? this.#read(task, now) : this.#input(task, step);
    const fault = this.#faultOf(task, step);
    if (hasSink(step) && (fault?.hasWritten ?? true)) this.#append(step.name, rows);
    const result = fault ? "failed" : this.#resultOf(task, step, rows);
    const attempt = { step, task, now, rows, result } as const;
    this.attempts.push(attempt);
    this.#latest.set(task.at, (this.#latest.get(task.at) ?? new Map()).set(step, attempt));
    this.#files.set(task.attemptId, rows);
    return exitOf(attempt);
  }

  #resultOf({ at }: Task, { kind, name }: Step, rows: readonly number[]): Attempt["result"] {
    const isIdle = kind === "read" && this.#scenario.flow.polls && rows.length === 0;
    return isIdle || this.isClosed(at, name) ? "closed" : "ok";
  }

  #read({ env }: Task, now: number): readonly number[] {
    const { flow, rows } = this.#scenario;
    const [from, to] =
      flow.cursor === "carry"
        ? [Number(env["NL_PREVIOUS_RESULT"] ?? 0), now]
        : [Date.parse(env["NL_PREVIOUS_AT"] ?? "1970"), Date.parse(env["NL_SCHEDULED_AT"] ?? "")];
    return rows.flatMap(({ at }) => (from < at && at <= to ? at : []));
  }

  #input({ inputs }: Task, { kind, needs: [parent] }: Step): readonly number[] {
    const attempts = kind === "write" ? (inputs.get(parent?.name ?? "") ?? []) : [];
    return attempts.flatMap((id) => this.#files.get(id) ?? []);
  }

  #faultOf({ at }: Task, step: Step): { readonly hasWritten: boolean } | undefined {
    if (this.fixed.has(at)) return undefined;
    const isFirst = !this.#latest.get(at)?.has(step);
    return this.#scenario.incidents
      .flatMap((one) => ("hasWritten" in one ? one : []))
      .find((one) => one.at === at && one.step === step.name && (isFirst || one.kind === "broken"));
  }

  #append(sink: string, rows: readonly number[]): void {
    this.sinks.set(sink, new Set([...(this.sinks.get(sink) ?? []), ...rows]));
  }
}

function exitOf({ step, task, rows, result }: Attempt): Exit {
  if (result === "failed") return { exitCode: 1 };
  if (result === "closed") return { exitCode: step.kind === "condition" ? 1 : EMPTY_CODE };
  const cursor = rows.at(-1) ?? task.env["NL_PREVIOUS_RESULT"] ?? 0;
  return { exitCode: 0, ...(task.carry && { carriedResult: `${cursor}` }) };
}
