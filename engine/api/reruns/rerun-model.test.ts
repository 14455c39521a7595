import { expect, test } from "bun:test";
import { SimRandom } from "../../../tests/sim/world/sim-random.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { Dependency, JobSpec } from "../../model/job-spec.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import type { StepSelection } from "./choose-steps.ts";
import { RerunCluster } from "./testing/rerun-cluster.ts";

const SEEDS = runsTier("ci") ? 80 : 12;
const RERUNS = 4;

type File = readonly JobSpec[];

/** What a step last ran with. `clock` orders the reruns. */
type LastRun = { readonly work: string; readonly clock: number; readonly done: Set<number> };

const work = ({ command, after, array }: JobSpec): string =>
  JSON.stringify([command, after.map(({ job, when }) => job + when).sort(), array?.count]);

const indexes = ({ array }: JobSpec): number[] => [...Array(array?.count ?? 1).keys()];

/** The rules of a rerun, without jobs or ids. */
class Model {
  readonly #records = new Map<string, LastRun>();
  #clock = 0;

  /** The elements that run, by step. A single job is element 0. */
  rerun(file: File, selection: StepSelection, unsuccessful: ReadonlySet<string>) {
    const runs = new Map<string, number[]>();
    const { onlyStep, onlyFailed, fromSteps } = selection;
    for (const step of file.filter(({ name }) => onlyStep === "" || name === onlyStep)) {
      const { name, after } = step;
      const record = this.#records.get(name);
      const isOutdated =
        record?.work !== work(step) ||
        after.some(
          ({ job }) => runs.has(job) || (this.#records.get(job)?.clock ?? 0) > record.clock,
        );
      if (isOutdated || name === onlyStep || fromSteps.includes(name)) {
        runs.set(name, indexes(step));
      } else if (onlyFailed && unsuccessful.has(name)) {
        runs.set(
          name,
          indexes(step).filter((index) => !record.done.has(index)),
        );
      }
    }
    return runs;
  }

  record(file: File, runs: ReadonlyMap<string, number[]>, completed: ReadonlySet<string>): void {
    this.#clock += 1;
    for (const step of file.filter(({ name }) => runs.has(name))) {
      const ran = runs.get(step.name) ?? [];
      const isDone = (index: number) =>
        !ran.includes(index) || completed.has(`${step.name}/${index}`);
      const done = new Set(indexes(step).filter(isDone));
      this.#records.set(step.name, { work: work(step), clock: this.#clock, done });
    }
  }

  forgetAllBut(file: File): void {
    const names = file.map(({ name }) => name);
    for (const name of this.#records.keys()) if (!names.includes(name)) this.#records.delete(name);
  }
}

function randomDependencies(random: SimRandom, before: File): Dependency[] {
  const conditions = ["success", "success", "success", "not_failed", "any", "failure"] as const;
  return before
    .filter(() => random.chance(0.4))
    .map(({ name }) => ({ job: name, when: random.pick(conditions) }));
}

const randomArray = (random: SimRandom): JobSpec["array"] =>
  random.chance(0.35) ? { count: 2 + random.below(3), maxParallel: 0, items: [], only: [] } : null;

function withNewStep(random: SimRandom, file: File): File {
  const name = `s${random.below(1_000_000)}`;
  const after = randomDependencies(random, file);
  return [...file, specWith({ name, after, array: randomArray(random), artifacts: ["out"] })];
}

function edited(random: SimRandom, file: File): File {
  const position = random.below(file.length);
  const step = file[position] as JobSpec;
  const change = (fields: Partial<JobSpec>) => () => file.with(position, { ...step, ...fields });
  const withoutStep = () =>
    file
      .toSpliced(position, 1)
      .map((one) => ({ ...one, after: one.after.filter(({ job }) => job !== step.name) }));
  return random.pick([
    change({ command: ["echo", `${random.below(3)}`] }),
    change({ timeoutMillis: 1_000 * (1 + random.below(100)), labels: { edited: "yes" } }),
    change({ after: randomDependencies(random, file.slice(0, position)) }),
    change({ array: randomArray(random) }),
    () => withNewStep(random, file),
    () => (file.length > 1 ? withoutStep() : file),
    () => file,
  ])();
}

const FAILED = { onlyFailed: true, fromSteps: [], onlyStep: "" };

function randomSelection(random: SimRandom, file: File): StepSelection {
  const { name } = random.pick(file);
  return random.pick([
    FAILED,
    FAILED,
    { ...FAILED, onlyFailed: random.chance(0.5), fromSteps: [name] },
    { ...FAILED, onlyFailed: false, onlyStep: name },
  ]);
}

type Trial = { readonly cluster: RerunCluster; readonly model: Model; readonly random: SimRandom };

/** Returns the elements that ran, by step, or null if the rerun was rejected. */
function rerunBoth({ cluster, model, random }: Trial, file: File, isLast: boolean) {
  const selection = isLast ? FAILED : randomSelection(random, file);
  const expected = model.rerun(file, selection, cluster.unsuccessfulSteps());
  const rerun = cluster.rerun({ ...selection, file });
  // A named step may be unable to start.
  if (!rerun.ok && selection !== FAILED) return null;
  expect(rerun.ok ? rerun.value : new Map()).toEqual(expected);
  if (!rerun.ok) return null;
  if (selection.onlyStep === "") model.forgetAllBut(file);
  model.record(
    file,
    expected,
    cluster.runJobs(() => !isLast && random.chance(0.2)),
  );
  return expected;
}

/** Returns how many steps were kept, and how many arrays ran in part. */
function runHistory(seed: number): readonly [number, number] {
  const random = new SimRandom(seed, "reruns");
  let file: File = [];
  for (let count = 2 + random.below(6); count > 0; count--) file = withNewStep(random, file);
  const [cluster, model] = [new RerunCluster(FEATURE_LEVEL), new Model()];
  cluster.submitFile(file);
  model.record(
    file,
    model.rerun(file, FAILED, new Set()),
    cluster.runJobs(() => random.chance(0.2)),
  );
  let [kept, partial] = [0, 0];
  for (let round = 1; round <= RERUNS; round++) {
    file = edited(random, edited(random, file));
    const runs = rerunBoth({ cluster, model, random }, file, round === RERUNS);
    if (runs === null) continue;
    kept += file.length - runs.size;
    partial += file.filter(
      ({ name, array }) => (runs.get(name)?.length ?? 9) < (array?.count ?? 0),
    ).length;
  }
  const fresh = new RerunCluster(FEATURE_LEVEL);
  fresh.submitFile(file);
  fresh.runJobs();
  expect(cluster.results(file)).toEqual(fresh.results(file));
  return [kept, partial];
}

test("reruns of edited flows run the steps of a model, and end as a fresh run does", () => {
  const totals = Array.from({ length: SEEDS }, (_, seed) => {
    try {
      return runHistory(seed);
    } catch (cause) {
      throw new Error(`seed ${seed}`, { cause });
    }
  });

  expect(totals.filter(([kept]) => kept > 0).length).toBeGreaterThan(SEEDS / 2);
  expect(totals.filter(([, partial]) => partial > 0).length).toBeGreaterThan(SEEDS / 20);
});
