import {
  type GetHistoryRequest,
  GetHistoryResponse,
  type JobHistory,
  type PastRun,
} from "../../../proto/gen/nl/v1/history.ts";
import { patternTest } from "../../lib/text/text-pattern.ts";
import {
  isCountedElsewhere,
  isRecorded,
  type NamedRun,
  recordedRuns,
} from "../../schedules/api-reports.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { allFlows, type Flow } from "../../state/flows/flow.ts";
import { isPartialRerun, lastFlow } from "../../state/lineage/flow-chain.ts";
import { flowOutcome } from "../../state/lineage/flow-outcome.ts";
import { originalFlow } from "../../state/lineage/latest-runs.ts";
import { isArray, wasLeftOut } from "./job-times.ts";
import type { Period } from "./period.ts";
import { jobHistory, RunGroup } from "./run-group.ts";
import { filterInSlices, mapInSlices, type Sliced, scanJobs } from "./slices.ts";
import { TopList } from "./top-list.ts";

export const HISTORY_LIMIT_MAX = 50;
const RANKING_LIMIT_DEFAULT = 10;
/** Runs of further names are counted as omitted. */
const NAMES_MAX = 10_000;

type Request = Pick<GetHistoryRequest, "name" | "limit"> & Period;

/** Groups by owner too, so that another user's job of the same name changes no suggestion. */
class RunGroups {
  readonly all: RunGroup[] = [];
  omitted = 0;
  readonly #byOwner = new Map<string, Map<string, RunGroup>>();

  of(name: string, principal: string): RunGroup | null {
    const byName = this.#byOwner.get(principal) ?? new Map<string, RunGroup>();
    const known = byName.get(name);
    if (known !== undefined) return known;
    if (this.all.length === NAMES_MAX) {
      this.omitted += 1;
      return null;
    }
    const group = new RunGroup(name, principal);
    this.#byOwner.set(principal, byName.set(name, group));
    this.all.push(group);
    return group;
  }
}

export function* history(view: ClusterView, request: Request): Sliced<GetHistoryResponse> {
  const { name, since, until } = request;
  const fits = patternTest(name || "*");
  const flows =
    name === "" ? [] : yield* filterInSlices(allFlows(view), (flow) => isNamed(flow, fits));
  const flowIds = new Set(flows.map(({ id }) => id));
  const isOfNamedRun = (job: Job): boolean =>
    (flowIds.size > 0 && flowIds.has(originalFlow(view, job))) ||
    (job.scheduled !== null && fits(job.scheduled.schedule));
  const search = { fits: name === "" ? () => false : fits, since, until };
  const recorded = yield* recordedRuns(view, { ...search, schedulesMax: HISTORY_LIMIT_MAX });
  const groups = new RunGroups();
  yield* scanJobs(view, (job) => {
    if (job.submittedAt < since) return false;
    if (job.submittedAt >= until || isArray(job) || wasLeftOut(job)) return true;
    if (isCountedElsewhere(view, recorded, job)) return true;
    const own = job.spec.name;
    if (name === "" || fits(own) || isOfNamedRun(job)) {
      groups.of(own, job.principal)?.addJob(view, job);
    }
    return true;
  });
  yield* addRuns(groups, recorded.deletedJobs);
  const totals = GetHistoryResponse.fromPartial({
    runs: groups.all.reduce((sum, { runs }) => sum + runs, 0),
    names: groups.all.length,
    omittedRuns: groups.omitted,
    index: view.appliedIndex,
  });
  const fallback = name === "" ? RANKING_LIMIT_DEFAULT : HISTORY_LIMIT_MAX;
  const limit = Math.min(request.limit || fallback, HISTORY_LIMIT_MAX);
  if (name === "") return { ...totals, ...(yield* rankings(view, groups.all, limit)) };
  const inPeriod = flows.filter(({ submittedAt }) => submittedAt >= since && submittedAt < until);
  return {
    ...totals,
    flows: (yield* flowHistories(view, inPeriod, recorded.flows)).slice(0, limit),
    jobs: yield* histories(view, groups.all.slice(0, limit)),
  };
}

const isNamed = ({ name, schedule }: Flow, fits: (text: string) => boolean): boolean =>
  fits(name) || (schedule !== "" && fits(schedule));

function* rankings(view: ClusterView, groups: readonly RunGroup[], limit: number) {
  const slowest = new TopList<RunGroup>(limit);
  const failing = new TopList<RunGroup>(limit);
  const flaky = new TopList<RunGroup>(limit);
  yield* mapInSlices(
    groups,
    ({ sample }) => 1 + sample.length,
    (group) => {
      const usualMillis = group.usualMillis();
      if (usualMillis !== undefined) slowest.add(group, usualMillis);
      if (group.counts.failed > 0) failing.add(group, group.counts.failed);
      if (group.counts.flaky > 0) flaky.add(group, group.counts.flaky);
    },
  );
  return {
    slowest: yield* histories(view, slowest.items()),
    mostFailing: yield* histories(view, failing.items()),
    flaky: yield* histories(view, flaky.items()),
  };
}

function* histories(view: ClusterView, groups: readonly RunGroup[]): Sliced<JobHistory[]> {
  const summaries: JobHistory[] = [];
  for (const group of groups) {
    yield;
    summaries.push(yield* jobHistory(view, group));
  }
  return summaries;
}

/** A partial rerun is no run of its own: it decides the outcome of the run that it continues. */
function* flowHistories(
  view: ClusterView,
  flows: readonly Flow[],
  recorded: readonly NamedRun[],
): Sliced<JobHistory[]> {
  const others = yield* mapInSlices(
    yield* filterInSlices(flows, (flow) => !isPartialRerun(flow) && !isRecorded(view, flow)),
    ({ jobs }) => jobs.length,
    (flow) => ({
      name: flow.name,
      principal: flow.principal,
      run: pastRun(view, flow, lastFlow(view, flow)),
    }),
  );
  const groups = new RunGroups();
  yield* addRuns(groups, [...others, ...recorded]);
  return groups.all.slice(0, HISTORY_LIMIT_MAX).map((group) => group.summary([]));
}

function* addRuns(groups: RunGroups, runs: readonly NamedRun[]): Sliced<void> {
  const newestFirst = runs.toSorted((a, b) => b.run.submittedAt - a.run.submittedAt);
  yield* mapInSlices(
    newestFirst,
    () => 1,
    ({ name, principal, run }) => groups.of(name, principal)?.addRun(run),
  );
}

function pastRun(view: ClusterView, flow: Flow, last: Flow): PastRun {
  const { id, submittedAt, progress } = flow;
  const finishedAt = progress?.finishedAt ?? null;
  const { state, steps } = flowOutcome(view, last);
  // A run that stopped at a failure says nothing about the duration of a complete one.
  const isTimed =
    finishedAt !== null && steps.every(({ status }, i) => status === progress?.steps[i]?.status);
  const durationMillis = isTimed ? finishedAt - submittedAt : undefined;
  return { id, state, submittedAt, durationMillis, retries: 0 };
}
