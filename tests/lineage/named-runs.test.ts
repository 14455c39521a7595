import { expect, test } from "bun:test";
import type { JobId } from "../../engine/model/ids.ts";
import type { Dependency } from "../../engine/model/job-spec.ts";
import { jobInputs, unmetSources } from "../../engine/scheduler/inputs/job-inputs.ts";
import { removedInput } from "../../engine/scheduler/inputs/removed-input.ts";
import { InputsCluster, shards } from "../../engine/scheduler/inputs/testing/inputs-cluster.ts";
import { elementId } from "../../engine/state/jobs/element-id.ts";
import { dependenciesOfRerun } from "../../engine/state/lineage/dependency-runs.ts";
import { job } from "../../engine/state/testing/test-cluster.ts";
import { runsTier } from "../support/tier.ts";

/**
 * A step of a flow names one run of each dependency, but `--after` can name any runs of one job.
 * This tries every short history of an array, with every one or two of its runs and elements.
 * Whatever else a job names, it must receive each element whose success it needs, from that run or
 * from a later one in which it completed. So must its reruns. If nothing has changed since a
 * rerun, the next one must receive the same files.
 */

/** The exit code of each element that a run has. */
type Run = Readonly<Record<number, number>>;
type Entry = { readonly run: number; readonly index?: number; readonly when: Dependency["when"] };
type List = readonly Entry[];
type Trial = {
  readonly cluster: InputsCluster;
  readonly history: readonly Run[];
  readonly removed: number | undefined;
};

const FULL_RUNS: readonly Run[] = [
  { 0: 0, 1: 0, 2: 0 },
  { 0: 1, 1: 0, 2: 0 },
  { 0: 1, 1: 1, 2: 0 },
];
const RERUNS: readonly Run[] = [...FULL_RUNS, { 0: 0 }, { 0: 1 }, { 1: 0 }, { 0: 0, 1: 1 }];
const RUNS_MAX = Number(process.env["NL_NAMED_RUNS"] ?? (runsTier("release") ? 3 : 2));

const indexesIn = (run: Run): number[] => Object.keys(run).map(Number);

const hasCompleted = (run: Run): boolean => Object.values(run).every((code) => code === 0);

function* histories(start: readonly Run[]): Iterable<readonly Run[]> {
  if (start.length === RUNS_MAX) yield start;
  else for (const run of start.length === 0 ? FULL_RUNS : RERUNS) yield* histories([...start, run]);
}

/** Runs are numbered from 1, and each rerun repeats the first. */
function produce(cluster: InputsCluster, number: number, run: Run): void {
  const spec = FULL_RUNS.includes(run) ? shards() : shards(...indexesIn(run));
  cluster.produce(number, spec, Object.values(run), number === 1 ? undefined : job(1));
}

/** The lists of dependencies with which a job starts after this history. */
function lists(history: readonly Run[]): readonly List[] {
  const entries = history.flatMap((codes, position): Entry[] => {
    const run = position + 1;
    return [
      { run, when: "any" },
      { run, when: hasCompleted(codes) ? "success" : "failure" },
    ];
  });
  const element = { run: 1, index: 2, when: "success" } as const;
  return [element, ...entries].flatMap((one, position) => [
    [one],
    ...entries.slice(position).flatMap((other) => (other.run === one.run ? [] : [[one, other]])),
  ]);
}

const isAlarm = (list: List): boolean =>
  list.some(({ when }) => when === "failure") && list.every(({ when }) => when !== "success");

const dependency = ({ run, index, when }: Entry): Dependency => ({
  job: index === undefined ? job(run) : elementId(job(run), index),
  when,
});

/** The elements that a job cannot start without. */
function receivedBy(cluster: InputsCluster, number: number): ReadonlySet<JobId> {
  return new Set(
    jobInputs(cluster.state, cluster.job(number)).flatMap(({ parts, isOptional }) =>
      parts.filter(({ isAwaited }) => !isOptional || isAwaited).map(({ jobId }) => jobId),
    ),
  );
}

/** Every element whose files a job gets, if they exist. Null if it does not start. */
function offeredTo(cluster: InputsCluster, number: number): readonly JobId[] | null {
  if (removedInput(cluster.state, cluster.job(number))) return null;
  const inputs = jobInputs(cluster.state, cluster.job(number));
  return inputs.flatMap(({ parts }) => parts.map(({ jobId }) => jobId));
}

/** The needed elements that the job starts without, or that it could start without. */
function missing({ cluster, history, removed }: Trial, number: number, list: List): number[] {
  if (removed !== undefined && removedInput(cluster.state, cluster.job(number))) return [];
  const received = receivedBy(cluster, number);
  const isReceived = (run: number, index: number): boolean =>
    history.some(
      (codes, position) =>
        position + 1 >= run &&
        codes[index] === 0 &&
        received.has(elementId(job(position + 1), index)),
    );
  return list.flatMap(({ run, index, when }) => {
    const needed = index === undefined ? indexesIn(history[run - 1] as Run) : [index];
    return when === "success" ? needed.filter((one) => !isReceived(run, one)) : [];
  });
}

function rerun(cluster: InputsCluster, number: number): void {
  const earlier = cluster.job(number);
  const after = dependenciesOfRerun(cluster.state, earlier);
  cluster.produce(number + 1, { after }, [], earlier.id);
}

/** Reruns the job with this number twice, and judges all three runs. */
function* faultsOfJob(trial: Trial, first: number, list: List): Iterable<string> {
  const { cluster, history, removed } = trial;
  rerun(cluster, first);
  rerun(cluster, first + 1);
  for (const reruns of [0, 1, 2]) {
    const lacking = missing(trial, first + reruns, list);
    if (lacking.length > 0) yield JSON.stringify({ history, removed, list, reruns, lacking });
  }
  // Only the rerun of a job that accepts a failure may move on to a later failed run.
  const isStrict = removed === undefined && list.every(({ when }) => when === "success");
  const offered = (isStrict ? [0, 1, 2] : [1, 2]).map((one) => offeredTo(cluster, first + one));
  if (new Set(offered.map(String)).size > 1) {
    yield JSON.stringify({ history, removed, list, offered });
  }
}

/** Submits a job with each list after so many runs. Its reruns follow the last run and a removal. */
function faultsOf(history: readonly Run[], submittedAfter: number, removed?: number): string[] {
  const cluster = new InputsCluster();
  const before = history.slice(0, submittedAfter);
  for (const [position, run] of before.entries()) produce(cluster, position + 1, run);
  const jobs = lists(before).map((list, position) => ({ list, first: 100 + 3 * position }));
  for (const { list, first } of jobs) cluster.submit(first, { after: list.map(dependency) });
  for (const [position, run] of history.entries()) {
    if (position >= submittedAfter) produce(cluster, position + 1, run);
  }
  if (removed !== undefined) {
    for (const { first } of jobs) cluster.runAttempt(job(first), 0);
    cluster.remove(job(removed));
    expect(cluster.state.jobs.has(job(removed))).toBe(false);
  }
  const trial = { cluster, history, removed };
  return jobs.flatMap(({ list, first }) => [...faultsOfJob(trial, first, list)]);
}

/**
 * A job needs the success of one run, even of a failed one, and a rerun got the whole array. After
 * a removal, this judges two more reruns and a new job.
 */
function* faultsAfterWhole(history: readonly Run[], removed: number): Iterable<string> {
  const cluster = new InputsCluster();
  for (const [position, run] of history.entries()) produce(cluster, position + 1, run);
  const isWhole = (number: number): boolean => receivedBy(cluster, number).size === 3;
  // A rerun goes on after a failed run, with a note. After a repair that completed, it must fail.
  const mayGoOn =
    history.slice(1).some((run) => FULL_RUNS.includes(run)) ||
    history.slice(1).every((run) => !hasCompleted(run));
  const isExplained = (number: number): boolean =>
    removedInput(cluster.state, cluster.job(number)) !== null ||
    (mayGoOn && unmetSources(cluster.state, cluster.job(number)).length > 0);
  const jobs = history.map((_, position) => ({ run: position + 1, first: 100 + 5 * position }));
  for (const { run, first } of jobs) {
    cluster.submit(first, { after: [dependency({ run, when: "success" })] });
    rerun(cluster, first);
  }
  const served = jobs.filter(({ first }) => isWhole(first + 1));
  const pending = jobs
    .flatMap(({ first }) => [first, first + 1])
    .filter((number) => cluster.job(number).state === "pending");
  for (const number of pending) cluster.runAttempt(job(number), 0);
  cluster.remove(job(removed));
  for (const { run, first } of served) {
    rerun(cluster, first + 1);
    rerun(cluster, first + 2);
    cluster.submit(first + 4, { after: [dependency({ run, when: "success" })] });
    const starting = hasCompleted(history[run - 1] as Run) ? [2, 3, 4] : [2, 3];
    yield* starting
      .filter((offset) => !isWhole(first + offset) && !isExplained(first + offset))
      .map((offset) => JSON.stringify({ history, removed, run, offset }));
  }
}

/**
 * Each job was rerun once, which names the runs that it then followed. After a removal, no further
 * rerun may silently get an older version of an element that this one got from a completed run.
 * Only an alarm runs with whatever is left.
 */
function* olderElements(history: readonly Run[], removed: number): Iterable<string> {
  const cluster = new InputsCluster();
  for (const [position, run] of history.entries()) produce(cluster, position + 1, run);
  const jobs = lists(history)
    .filter((list) => !isAlarm(list))
    .map((list, position) => ({ list, first: 100 + 4 * position }));
  for (const { list, first } of jobs) {
    cluster.submit(first, { after: list.map(dependency) });
    rerun(cluster, first);
  }
  /** For each index, the run whose element the job gets, or 0. */
  const versions = (number: number): number[] | undefined => {
    const offered = offeredTo(cluster, number);
    const runWith = (index: number): number =>
      history.findLastIndex((_, at) => offered?.includes(elementId(job(at + 1), index))) + 1;
    return offered === null ? undefined : [0, 1, 2].map(runWith);
  };
  const served = jobs.map((one) => ({ ...one, before: versions(one.first + 1) ?? [] }));
  for (const { first } of jobs) for (const one of [0, 1]) cluster.runAttempt(job(first + one), 0);
  cluster.remove(job(removed));
  for (const { list, first, before } of served) {
    for (const number of [first + 1, first + 2]) {
      rerun(cluster, number);
      const now = versions(number + 1);
      const isOlder = (run: number, index: number): boolean =>
        run > (now?.[index] || run) && hasCompleted(history[run - 1] as Run);
      const isNoted = unmetSources(cluster.state, cluster.job(number + 1)).length > 0;
      if (before.some(isOlder) && !isNoted) {
        yield JSON.stringify({ history, removed, list, before, now });
      }
    }
  }
}

function expectNone(faults: readonly string[]): void {
  expect({ count: faults.length, first: faults.slice(0, 5) }).toEqual({ count: 0, first: [] });
}

test("a job and its reruns receive every element whose success the job needs", () =>
  expectNone(
    [...histories([])].flatMap((history) => [
      ...faultsOf(history, history.length - 1),
      ...faultsOf(history, history.length),
    ]),
  ));

test("after a run is deleted, they receive each such element from a completed run, or do not start", () =>
  expectNone(
    [...histories([])].flatMap((history) =>
      history.flatMap((_, position) => faultsOf(history, history.length, position + 1)),
    ),
  ));

test("a job that got a whole array gets a whole array after a run is deleted, or says why not", () =>
  expectNone(
    [...histories([])].flatMap((history) =>
      history.flatMap((_, position) => [...faultsAfterWhole(history, position + 1)]),
    ),
  ));

test("after a run is deleted, the rerun of a job that followed it gets no older elements", () =>
  expectNone(
    [...histories([])].flatMap((history) =>
      history.flatMap((_, position) => [...olderElements(history, position + 1)]),
    ),
  ));

test.each([[[1]], [[1, 2]]])(
  "the reruns of a job after one element get only that element, if they began during a rerun of %j",
  (only) => {
    const cluster = new InputsCluster();
    produce(cluster, 1, { 0: 0, 1: 1, 2: 1 });
    cluster.submit(100, { after: [dependency({ run: 1, index: 1, when: "any" })] });
    cluster.produce(2, shards(...only), [], job(1));
    rerun(cluster, 100);
    for (const index of only) cluster.runAttempt(elementId(job(2), index), 0);
    rerun(cluster, 101);
    rerun(cluster, 102);

    const received = [101, 102, 103].map((number) => [...receivedBy(cluster, number)]);
    expect(received).toEqual(Array(3).fill([elementId(job(2), 1)]));
  },
);

test("the reruns of a job after a repair get only its elements, if they began during it", () => {
  const cluster = new InputsCluster();
  produce(cluster, 1, { 0: 1, 1: 1, 2: 0 });
  cluster.produce(2, shards(0), [], job(1));
  cluster.submit(100, { after: [dependency({ run: 2, when: "success" })] });
  rerun(cluster, 100);
  cluster.runAttempt(elementId(job(2), 0), 0);
  rerun(cluster, 101);

  const offered = [100, 101, 102].map((number) => offeredTo(cluster, number));
  expect(offered).toEqual(Array(3).fill([elementId(job(2), 0)]));
});

test("deleting a repair that a later one has replaced changes nothing for a job after that one", () => {
  for (const full of FULL_RUNS) {
    const cluster = new InputsCluster();
    for (const [position, run] of [full, { 0: 0 }, { 0: 0 }].entries()) {
      produce(cluster, position + 1, run);
    }
    cluster.submit(100, { after: [dependency({ run: 3, when: "success" })] });
    const before = offeredTo(cluster, 100);
    cluster.runAttempt(job(100), 0);

    cluster.remove(job(2));
    rerun(cluster, 100);

    expect(before).toContain(elementId(job(3), 0));
    expect(offeredTo(cluster, 101)).toEqual(before);
  }
});
