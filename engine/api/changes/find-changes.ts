import type { Comparison } from "../../../proto/gen/nl/v1/history.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Change } from "../../model/notes/change-text.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { originalFlow } from "../../state/lineage/latest-runs.ts";
import { runInSlices, type SliceCaller, type Sliced, scanJobs } from "../history/slices.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { compareJobs, countedChange, type JobPair } from "./compare-jobs.ts";
import { compareUploads, UNCOUNTED } from "./compare-uploads.ts";

/** Further failed jobs of a call are not compared. */
export const COMPARED_JOBS_MAX = 10;
/** The nearest dependencies of a job are compared first. */
const DEPENDENCIES_MAX = 64;
/** After this, uploads are reported without their files. Their comparison continues. */
const UPLOADS_MILLIS_MAX = 2_000;

type CompareUploads = (pair: JobPair) => Promise<readonly Change[]>;

/** Compares the failed jobs with their last success. Those that have none are left out. */
export async function findChanges(
  context: ApiContext,
  caller: SliceCaller,
  jobs: readonly Job[],
): Promise<Result<ReadonlyMap<Job, Comparison>, NlError>> {
  const { view } = context.replica;
  const failed = jobs.filter(hasFailedItself).slice(0, COMPARED_JOBS_MAX);
  const successes = await runInSlices(context, caller, lastSuccesses(view, failed));
  if (!successes.ok) return successes;
  const timeout = Promise.withResolvers<readonly Change[]>();
  const cancel = context.platform.timers.after(UPLOADS_MILLIS_MAX, () =>
    timeout.resolve(UNCOUNTED),
  );
  const uploads: CompareUploads = async ({ before, after }) => {
    const [first, second] = [specOf(before.spec).upload, specOf(after.spec).upload];
    if (first === second) return [];
    return Promise.race([compareUploads(context, first, second), timeout.promise]);
  };
  const comparisons = new Map<Job, Comparison>();
  for (const after of failed) {
    const before = successes.value.get(after);
    if (before === undefined) continue;
    await new Promise<void>((resume) => context.platform.timers.soon(resume));
    const changes = await allChanges(view, { before, after }, uploads);
    comparisons.set(after, {
      jobId: after.id,
      name: after.spec.name,
      successId: before.id,
      successAt: before.run?.finishedAt ?? before.submittedAt,
      changes: changes.map((change) => ({ ...change, names: [...change.names] })),
    });
  }
  cancel();
  return ok(comparisons);
}

export const withoutNames = (comparison: Comparison): Comparison => ({
  ...comparison,
  changes: comparison.changes.map((change) => ({ ...change, names: [] })),
});

const hasFailedItself = ({ state, reason }: Job): boolean =>
  state === "failed" && reason !== "dependency";

/** A dependency is listed only for a change that the job itself does not have. */
async function allChanges(
  view: ClusterView,
  pair: JobPair,
  uploads: CompareUploads,
): Promise<readonly Change[]> {
  const compare = async (one: JobPair) => [...(await uploads(one)), ...compareJobs(view, one)];
  const own = await compare(pair);
  const isNew = (change: Change): boolean =>
    change.kind === "command" ||
    (change.kind !== "node" && !own.some((known) => Bun.deepEquals(known, change)));
  const changed: string[] = [];
  for (const earlier of dependencyPairs(view, pair)) {
    if ((await compare(earlier)).some(isNew)) changed.push(earlier.after.spec.name);
  }
  return [...own, ...countedChange("dependencies", changed)];
}

/** The direct and indirect dependencies of both jobs, matched by name. */
function dependencyPairs(view: ClusterView, pair: JobPair): readonly JobPair[] {
  const pairs = new Map([[pair.after.spec.name, pair]]);
  for (const { before, after } of pairs.values()) {
    const earlier = namedDependencies(view, before);
    for (const [name, job] of namedDependencies(view, after)) {
      const match = earlier.get(name);
      if (match === undefined || pairs.has(name) || pairs.size > DEPENDENCIES_MAX) continue;
      pairs.set(name, { before: match, after: job });
    }
  }
  return [...pairs.values()].slice(1);
}

function namedDependencies(view: ClusterView, job: Job): ReadonlyMap<string, Job> {
  const stored = job.spec.dependencyIds.flatMap((id) => view.jobs.get(id) ?? []);
  const own = stored.filter((one) => mayAccess(job, one) && one.spec.name !== "");
  return new Map(own.map((one) => [one.spec.name, one]));
}

/**
 * For each job that has one, the newest completed job or array of the same name and owner that was
 * submitted before it. One scan serves all of them.
 */
function* lastSuccesses(view: ClusterView, jobs: readonly Job[]): Sliced<Map<Job, Job>> {
  const found = new Map<Job, Job>();
  const named = jobs.filter((job) => job.spec.name !== "");
  const byName = Map.groupBy(named, ({ spec }) => spec.name);
  yield* scanJobs(view, (earlier) => {
    if (earlier.state !== "completed" || isElement(earlier)) return found.size < named.length;
    for (const job of byName.get(earlier.spec.name) ?? []) {
      if (!found.has(job) && isEarlierRun(view, earlier, job)) found.set(job, earlier);
    }
    return found.size < named.length;
  });
  return found;
}

/** Two flows may have steps of the same name. A schedule outlives the records of its flows. */
function isEarlierRun(view: ClusterView, earlier: Job, job: Job): boolean {
  if (earlier.submittedIndex >= job.submittedIndex || !mayAccess(job, earlier)) return false;
  if (job.scheduled !== null && job.scheduled.schedule === earlier.scheduled?.schedule) return true;
  const name = flowName(view, job);
  return name !== undefined && name === flowName(view, earlier);
}

/** Null outside a flow; undefined if the flow's record has expired. */
function flowName(view: ClusterView, job: Job): string | null | undefined {
  const id = originalFlow(view, job);
  return id === "" ? null : flowById(view, id)?.name;
}
