import type { Dependency, JobSpec } from "../../model/job-spec.ts";

export type NamedStep = { readonly name: string; readonly spec: JobSpec };

/** `blocked`: skipped after an allowed failure, which `when: failure` treats like that failure. */
type Outcome = "completed" | "failed" | "skipped" | "blocked";

type Test = (dependency: Dependency) => boolean;

type Edge = { readonly from: NamedStep; readonly when: Dependency["when"] };

type Lists = Map<NamedStep, readonly NamedStep[]>;

const always: Test = () => true;

const listsOf = (cache: Map<Test, Lists>, counts: Test): Lists =>
  cache.getOrInsertComputed(counts, () => new Map());

/** The steps of a definition, which has no cycle. Jobs outside it are assumed to complete. */
export class StepGraph {
  readonly steps: readonly NamedStep[];
  readonly #byName: ReadonlyMap<string, NamedStep>;
  readonly #edges = new Map<NamedStep, readonly Edge[]>();
  readonly #dependencies = new Map<Test, Lists>();
  readonly #upstream = new Map<Test, Lists>();

  constructor(steps: readonly NamedStep[]) {
    this.steps = steps;
    this.#byName = new Map(steps.map((step) => [step.name, step]));
  }

  dependenciesOf(step: NamedStep, counts: Test = always): readonly NamedStep[] {
    return listsOf(this.#dependencies, counts).getOrInsertComputed(step, () =>
      step.spec.after.filter(counts).flatMap(({ job }) => this.#byName.get(job) ?? []),
    );
  }

  /** Direct and indirect dependencies, the nearest first. */
  upstreamOf(step: NamedStep, counts: Test = always): readonly NamedStep[] {
    return listsOf(this.#upstream, counts).getOrInsertComputed(step, () => {
      const found = new Set(this.dependenciesOf(step, counts));
      for (const one of found) for (const next of this.dependenciesOf(one, counts)) found.add(next);
      return [...found];
    });
  }

  /** The steps that complete if only these have another outcome of their own. */
  completing(exceptions: ReadonlyMap<NamedStep, "failed" | "skipped">): ReadonlySet<NamedStep> {
    const known = new Map<NamedStep, Outcome>();
    const outcomeOf = (step: NamedStep): Outcome => {
      const outcome =
        known.get(step) ??
        whySkipped(this.#edgesOf(step), outcomeOf) ??
        exceptions.get(step) ??
        "completed";
      known.set(step, outcome);
      return outcome;
    };
    return new Set(this.steps.filter((step) => outcomeOf(step) === "completed"));
  }

  #edgesOf(step: NamedStep): readonly Edge[] {
    return this.#edges.getOrInsertComputed(step, () =>
      step.spec.after.flatMap(({ job, when }) => {
        const from = this.#byName.get(job);
        return from === undefined ? [] : { from, when };
      }),
    );
  }
}

/** Null if the step starts. The rules are those of `nl help flows`. */
function whySkipped(
  after: readonly Edge[],
  outcomeOf: (step: NamedStep) => Outcome,
): Outcome | null {
  const has = (condition: Edge["when"], one: Outcome, other = one): boolean =>
    after.some(({ from, when }) => {
      const outcome = when === condition && outcomeOf(from);
      return outcome === one || outcome === other;
    });
  if (has("success", "failed", "blocked") || has("not_failed", "failed")) return "blocked";
  if (has("success", "skipped") || has("failure", "completed", "skipped")) return "skipped";
  const joinsAlternatives = after.length > 0 && after.every(({ when }) => when === "not_failed");
  return joinsAlternatives && !has("not_failed", "completed") ? "skipped" : null;
}
