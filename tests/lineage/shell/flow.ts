import type { SimRandom } from "../../sim/world/sim-random.ts";
import { EMPTY_CODE } from "../loads/graph.ts";

/**
 * - `read` takes the new rows, and `write` those of its first need. Each appends them to its own sink.
 * - A `condition` fails, a `poll` has nothing to do, and an `array` has no items while it is closed.
 * - `aside` handles no rows.
 */
export type StepKind = "read" | "write" | "condition" | "poll" | "array" | "aside";

export type Step = {
  readonly name: string;
  readonly kind: StepKind;
  /** The steps that must have succeeded. */
  readonly needs: readonly Step[];
  /** A step that may also have been skipped. */
  readonly follows?: Step;
  /** The user has declared that a run is complete without it. */
  readonly isOptional?: true;
  readonly runs?: "on-failure" | "finally";
  readonly retries?: 1;
};

export type LoadFlow = {
  /** Where a run begins: at `NL_PREVIOUS_RESULT` or at `NL_PREVIOUS_AT`. */
  readonly cursor: "carry" | "time";
  /** Whether the first step exits with `EMPTY_CODE` if it finds no rows. */
  readonly polls: boolean;
  /** Each is after those that it needs. */
  readonly steps: readonly Step[];
};

type Add = (step: Omit<Step, "name">) => Step;
type Part = (add: Add, parent: Step, read: Step) => unknown;

const guarded =
  (kind: StepKind): Part =>
  (add, parent) =>
    add({ kind: "write", needs: [parent, add({ kind, needs: [parent] })] });

const PARTS: readonly Part[] = [
  (add, parent) => add({ kind: "write", needs: [parent] }),
  (add, parent, read) => add({ kind: "write", needs: [...new Set([parent, read])] }),
  guarded("array"),
  guarded("condition"),
  (add, parent) =>
    add({ kind: "write", needs: [parent], follows: add({ kind: "array", needs: [parent] }) }),
  (add, parent) => {
    const needs = [add({ kind: "condition", needs: [parent] })];
    add({
      kind: "write",
      needs: [parent],
      follows: add({ kind: "aside", needs, isOptional: true }),
    });
  },
  (add, parent) => add({ kind: "aside", needs: [parent], runs: "on-failure", isOptional: true }),
  (add) => add({ kind: "aside", needs: [], runs: "finally" }),
];

/** A second poll, a second input, and a heartbeat. */
const POLL_PARTS: readonly Part[] = [
  guarded("poll"),
  (add, _, read) => add({ kind: "write", needs: [read, add({ kind: "poll", needs: [] })] }),
  (add) => add({ kind: "aside", needs: [] }),
];

export function randomFlow(random: SimRandom, polls: boolean): LoadFlow {
  const steps: Step[] = [];
  const add: Add = (step) => {
    const retries = step.kind !== "condition" && random.chance(0.3) && { retries: 1 as const };
    const added = { ...step, ...retries, name: `${step.kind}${steps.length}` };
    steps.push(added);
    return added;
  };
  const read = add({ kind: "read", needs: [] });
  const parts = polls ? [...PARTS, ...POLL_PARTS] : PARTS;
  for (let count = random.pick([0, 0, 1, 1, 1, 2]); count > 0; count--)
    random.pick(parts)(add, random.pick(steps.filter(hasSink)), read);
  return { cursor: random.pick(["carry", "time"]), polls, steps };
}

export const hasSink = ({ kind }: Step): boolean => kind === "read" || kind === "write";

export const canClose = ({ kind }: Step): boolean =>
  kind === "condition" || kind === "poll" || kind === "array";

/** A poll without which the run has nothing to do, whatever the first step has found. */
export const isSecondInput = ({ kind, needs }: Step): boolean =>
  kind === "poll" && needs.length === 0;

export const upstreamOf = (step: Step): readonly Step[] =>
  step.needs.flatMap((need) => [need, ...upstreamOf(need)]);

/** The fields of a schedule that define its jobs. */
export function jobFields(flow: LoadFlow): object {
  const byName = (steps: readonly Step[]) =>
    Object.fromEntries(steps.map((step) => [step.name, stepFields(flow, step)]));
  const [first, ...others] = flow.steps;
  if (first !== undefined && others.length === 0) return stepFields(flow, first);
  const last = flow.steps.filter(({ runs }) => runs === "finally");
  return {
    jobs: byName(flow.steps.filter((step) => !last.includes(step))),
    ...(last.length > 0 && { finally: byName(last) }),
  };
}

function stepFields({ cursor, polls }: LoadFlow, step: Step): object {
  const { name, kind, needs, follows, retries } = step;
  const after = [
    ...needs.map((need) => ({
      job: need.name,
      when: step.runs === "on-failure" ? "failure" : "success",
    })),
    ...(follows ? [{ job: follows.name, when: "not_failed" }] : []),
  ];
  return {
    run: "true",
    env: { STEP: name },
    ...(after.length > 0 && { after }),
    ...(retries && { retries }),
    ...(hasSink(step) && { result: "result.json", artifacts: ["rows"] }),
    ...(kind === "read" && { concurrency: "warehouse" }),
    ...(kind === "read" && cursor === "carry" && { carry: true }),
    ...((kind === "poll" || (kind === "read" && polls)) && { empty_on_exit: EMPTY_CODE }),
    ...(kind === "condition" && { allow_failure: true }),
    ...(kind === "array" && { array: { items_from: needs[0]?.name } }),
  };
}
