import { parseAttemptId } from "../../../../engine/model/ids.ts";
import type { SeededRng } from "../../../../engine/raft/testing/chaos.ts";
import type { Repository } from "../../../apply/testing/repository.ts";

/** What a user has started under one name, and what she has seen it do. */

export type Outcome = "completes" | "fails" | "hangs";
type Shape = "job" | "array" | "steps";

export type Work = {
  readonly kind: "job" | "flow" | "schedule";
  readonly shape: Shape;
  /** When it was last started or rerun. */
  order: number;
  /** The latest task of each step and element that has started. */
  readonly tasks: Map<string, { readonly id: string; readonly outcome: Outcome }>;
};

/** The first part fails or hangs, and the step `y` comes after `x`. */
const PARTS = { job: ["j"], array: ["j0", "j1"], steps: ["x", "y"] } as const;

const step = (part: string) => ({ run: "work", driver: "auto", env: { PART: part } });
const DEFINITIONS = {
  job: { ...step("j"), result: "r.json" },
  array: { ...step("j"), result: "r.json", array: { count: 2 } },
  steps: { jobs: { x: step("x"), y: { ...step("y"), after: "x", result: "r.json" } } },
};

export const partsOf = ({ shape }: Work): readonly string[] => PARTS[shape];

export const missingParts = (work: Work): readonly string[] =>
  partsOf(work).filter((part) => work.tasks.get(part)?.outcome !== "completes");

export class NameHistory {
  readonly name: string;
  readonly #repository: Repository;
  readonly #all: Work[] = [];
  #order = 0;

  constructor(repository: Repository, name: string) {
    this.#repository = repository;
    this.name = name;
  }

  /** The rule of the manual. Null if the name is ambiguous. */
  get meaning(): Work | null {
    const last = (kind: Work["kind"]) => this.#all.findLast((work) => work.kind === kind);
    const run = last("schedule") ?? last("flow");
    if (run === undefined) return this.#all.length === 1 ? (this.#all[0] ?? null) : null;
    return this.#all.some(({ order }) => order > run.order) ? null : run;
  }

  async startAny(rng: SeededRng): Promise<void> {
    const kind = rng.pick(["job", "flow", "schedule"] as const);
    const shapes = {
      job: ["job", "array"],
      flow: ["steps"],
      schedule: ["job", "array", "steps"],
    } as const;
    const shape = rng.pick<Shape>(shapes[kind]);
    const work: Work = { kind, shape, order: 0, tasks: new Map() };
    this.#all.push(work);
    this.expectTasks(work, rng.pick(["completes", "fails"] as const));
    const { name } = this;
    const nl = (line: string, file: object = {}) =>
      this.#repository.nl(line.split(" "), { stdin: JSON.stringify(file) });
    const file = { name, ...DEFINITIONS[shape] };
    if (kind === "job") await nl("submit -f - --wait", file);
    else if (kind === "flow") await nl("flow run - --wait", file);
    else {
      const schedule = { cron: "@yearly", timezone: "UTC", ...DEFINITIONS[shape] };
      const applied = await nl("apply -f -", { schedules: { [name]: schedule } });
      if (applied.code !== 0) throw new Error(applied.err);
      await nl(`schedule run ${name} --wait`);
    }
  }

  /** The next tasks belong to this work. Each prints its id. Returns the parts that start. */
  expectTasks(work: Work, first: Outcome) {
    const { tasks } = this.#repository;
    const parts: string[] = [];
    const { promise: firstStarted, resolve } = Promise.withResolvers<void>();
    work.order = ++this.#order;
    tasks.onStart = ({ attemptId, spec: { env } }) => {
      const part = `${env["PART"]}${env["NL_ARRAY_INDEX"] ?? ""}`;
      const outcome = part === partsOf(work)[0] ? first : "completes";
      const { jobId: id } = parseAttemptId(attemptId);
      parts.push(part);
      work.tasks.set(part, { id, outcome });
      queueMicrotask(() => {
        tasks.write(attemptId, `${id}\n`);
        if (outcome === "hangs") resolve();
        else tasks.exit(attemptId, outcome === "fails" ? 3 : 0);
      });
    };
    return { parts, firstStarted };
  }
}
