import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { runsTier } from "../../../tests/support/tier.ts";
import { type Condition, WHENS } from "../../model/job-spec.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { job, TestCluster } from "../testing/test-cluster.ts";
import { submitSteps, type TestFlow } from "../testing/test-flow.ts";
import { flowById, RUNNING_FLOW } from "./flow.ts";

type End = "completed" | "failed" | "cancelled" | "not-needed" | "upstream-failed";

type ModelStep = {
  readonly name: string;
  readonly after: readonly { readonly step: ModelStep; readonly when: Condition }[];
  readonly allowFailure: boolean;
  readonly isFinally: boolean;
  end: End | null;
};

/** The rules of `nl help flows`, applied until nothing changes. */
class Model {
  readonly steps: readonly ModelStep[];
  timedOut = false;

  constructor(steps: readonly ModelStep[]) {
    this.steps = steps;
  }

  get main(): readonly ModelStep[] {
    return this.steps.filter(({ isFinally }) => !isFinally);
  }

  get runnable(): readonly ModelStep[] {
    return this.steps.filter((step) => step.end === null && this.#verdict(step) === "run");
  }

  settle(): void {
    for (const step of this.steps.toReversed()) {
      const verdict = step.end === null ? this.#verdict(step) : "wait";
      if (verdict === "wait" || verdict === "run") continue;
      step.end = verdict;
      this.settle();
    }
  }

  timeOut(): void {
    const running = this.runnable;
    for (const step of this.main.filter(({ end }) => end === null)) {
      step.end = running.includes(step) ? "cancelled" : "upstream-failed";
      this.timedOut = true;
    }
  }

  stateOf(steps: readonly ModelStep[]): string {
    if (steps.some(({ end }) => end === null)) return "running";
    const hasFailed = steps.some(({ end, allowFailure }) => end === "failed" && !allowFailure);
    if (hasFailed || this.timedOut) return "failed";
    return steps.some(({ end }) => end === "cancelled") ? "cancelled" : "completed";
  }

  wordOf(step: ModelStep): string {
    if (step.end === null) return this.runnable.includes(step) ? "queued" : "blocked";
    return step.end === "not-needed" || step.end === "upstream-failed" ? "skipped" : step.end;
  }

  #verdict({ after, isFinally }: ModelStep): End | "wait" | "run" {
    if (isFinally && this.stateOf(this.main) === "running") return "wait";
    if (blockers(after).length > 0) return "upstream-failed";
    const isOpen = ({ step, when }: ModelStep["after"][number]): boolean =>
      when === "not_failed" && isBad(step) && !hasStopped(step);
    if (after.some(isOpen)) return "wait";
    if (after.some(({ step }) => step.end === null)) return "wait";
    if (!after.every(isMet)) return "not-needed";
    const waitsForAll = after.some(({ when }) => when === "any");
    const isUnneeded = ({ step, when }: ModelStep["after"][number]): boolean =>
      when === "not_failed" && wasNotNeeded(step);
    if (after.length > 0 && after.every(isUnneeded)) return "not-needed";
    return waitsForAll && !after.every(({ step }) => hasStopped(step)) ? "wait" : "run";
  }
}

const isBad = ({ end }: ModelStep): boolean =>
  end === "failed" || end === "cancelled" || end === "upstream-failed";

const blockers = (after: ModelStep["after"]): readonly ModelStep[] =>
  after
    .filter(
      ({ step, when }) => when === "success" || (when === "not_failed" && !wasNotNeeded(step)),
    )
    .map(({ step }) => step)
    .filter(isBad);

function wasNotNeeded({ end, after }: ModelStep): boolean {
  if (end !== "upstream-failed") return end === "not-needed";
  const failed = blockers(after);
  const isAllowed = (step: ModelStep): boolean =>
    (step.end === "failed" && step.allowFailure) || wasNotNeeded(step);
  return failed.length > 0 && failed.every(isAllowed);
}

const isMet = ({ step, when }: ModelStep["after"][number]): boolean =>
  ({
    any: true,
    success: step.end === "completed",
    failure: isBad(step),
    not_failed: step.end === "completed" || wasNotNeeded(step),
  })[when];

const hasStopped = ({ end, after }: ModelStep): boolean =>
  end !== null && after.every(({ step }) => hasStopped(step));

const STEPS_MAX = 8;

const randomSteps = (conditions: readonly Condition[]) =>
  fc.array(
    fc.record({
      after: fc.array(fc.constantFrom(null, null, null, ...conditions), {
        minLength: STEPS_MAX,
      }),
      allowFailure: fc.constantFrom(false, false, true),
    }),
    { minLength: 1, maxLength: STEPS_MAX },
  );

/** Each changes the flow and the model alike. */
const ACTIONS = {
  complete: (pair, step) => finish(pair, step, "completed"),
  fail: (pair, step) => finish(pair, step, "failed"),
  cancel({ model, flow }, step) {
    flow.cancel(step.name);
    if (!step.isFinally || model.runnable.includes(step)) step.end ??= "cancelled";
  },
  remove({ flow, removed }, step) {
    flow.remove(step.name);
    if (step.end !== null) removed.add(step.name);
  },
  timeOut({ model, flow }) {
    flow.timeOut();
    model.timeOut();
  },
} satisfies Record<string, (pair: Pair, step: ModelStep) => void>;

const COMMON = ["complete", "complete", "complete", "fail", "fail", "cancel", "remove"] as const;
const randomEvents = fc.array(
  fc.record({ action: fc.constantFrom(...COMMON, ...COMMON, "timeOut" as const), pick: fc.nat() }),
  { maxLength: 12 },
);

type Event = { readonly action: keyof typeof ACTIONS; readonly pick: number };
type Pair = { readonly model: Model; readonly flow: TestFlow; readonly removed: Set<string> };

function act(pair: Pair, { action, pick }: Event): void {
  const { model } = pair;
  const steps = action === "cancel" || action === "remove" ? model.steps : model.runnable;
  const step = steps[pick % steps.length];
  if (step !== undefined) ACTIONS[action](pair, step);
  model.settle();
}

function finish({ model, flow }: Pair, step: ModelStep, end: "completed" | "failed"): void {
  if (step.isFinally) expect(flow.stateSeenBy(step.name)).toBe(model.stateOf(model.main));
  flow.finish(step.name, end === "failed" ? 1 : 0);
  step.end = end;
}

function compare({ model, flow, removed }: Pair): void {
  const words = model.steps.map((step) => [
    step.name,
    removed.has(step.name) ? "removed" : model.wordOf(step),
  ]);
  expect(flow.words).toEqual(Object.fromEntries(words));
  expect<string>(flow.state).toBe(model.stateOf(model.steps));
}

test.each<[string, readonly Condition[]]>([
  ["success", ["success", ...WHENS]],
  ["not_failed", ["not_failed", "not_failed", "failure", ...WHENS]],
])(
  "random flows with many %s conditions follow the reference model and finish",
  async (_, whens) => {
    const property = fc.property(
      randomSteps(whens),
      fc.nat(2),
      randomEvents,
      (drawn, finals, events) => {
        const steps: ModelStep[] = [];
        for (const [i, { after, allowFailure }] of drawn.entries()) {
          const edges = steps.flatMap((step, k) => (after[k] ? { step, when: after[k] } : []));
          const isFinally = i > 0 && i >= drawn.length - finals;
          steps.push({ name: `s${i}`, after: edges, allowFailure, isFinally, end: null });
        }
        const specs = steps.map(({ name, after, allowFailure, isFinally }) => {
          const named = after.map(({ step, when }) => ({ job: step.name, when }));
          return [name, { after: named, allowFailure, isFinally, flowTimeoutMillis: 100 }];
        });
        const cluster = new TestCluster({ nodes: 1 });
        const flow = submitSteps(cluster, job(1), Object.fromEntries(specs));
        const pair = { model: new Model(steps), flow, removed: new Set<string>() };
        cluster.wait(100);

        for (const event of events) {
          act(pair, event);
          if (pair.removed.size === steps.length) {
            expect(flowById(cluster.state, flow.id)).toBeUndefined();
            return;
          }
          compare(pair);
        }
        const loaded = decodeState(encodeState(cluster.state));
        expect(loaded.ok && loaded.value.stateHash()).toBe(cluster.state.stateHash());
        expect(loaded.ok && flowById(loaded.value, flow.id)).toEqual(flow.record);
        for (const _ of steps) act(pair, { action: "complete", pick: 0 });

        compare(pair);
        expect(cluster.state.records(RUNNING_FLOW).size).toBe(0);
      },
    );

    await fc.assert(property, { seed: 1, numRuns: runsTier("ci") ? 1_000 : 100 });
  },
);
