import type { Job } from "../../client/client.ts";
import { EVERYTHING, isPartOfId, type JobFilter, matches } from "../../model/jobs/job-filter.ts";
import { TEST_JOB_NAME } from "../../model/jobs/test-job.ts";
import { compareNaturally } from "../../model/node/compare-naturally.ts";
import { cachedAttention } from "./attention.ts";
import { jobDisplayName, jobTitle } from "./job-rows.ts";
import type { Model } from "./model.ts";
import { groupedByRun } from "./runs/run-groups.ts";
import { runDate } from "./runs/run-text.ts";

/** Sort keys. `attention` has no column. */
export const SORT_KEYS = [
  "submitted",
  "time",
  "state",
  "name",
  "node",
  "cpu",
  "memory",
  "attention",
] as const;
export type SortKey = (typeof SORT_KEYS)[number];

/** Each key sorts in its most useful direction unless reversed. */
export type JobSort = { readonly by: SortKey; readonly isReversed: boolean };

export const NEWEST_FIRST: JobSort = { by: "submitted", isReversed: false };

/** Failed and late jobs, then running, pending and finished ones. */
export const ATTENTION_FIRST: JobSort = { by: "attention", isReversed: false };

/** The order of the first page, which lists the failures in a section of their own. */
export const ACTIVE_FIRST: JobSort = { ...ATTENTION_FIRST };

export const isSortKey = (word: string): word is SortKey => SORT_KEYS.some((key) => key === word);

const WORDS: Readonly<Record<SortKey, readonly [string, string]>> = {
  submitted: ["newest first", "oldest first"],
  time: ["longest first", "shortest first"],
  state: ["failed first", "completed first"],
  name: ["name A to Z", "name Z to A"],
  node: ["node A to Z", "node Z to A"],
  cpu: ["most CPU first", "least CPU first"],
  memory: ["most memory first", "least memory first"],
  attention: ["problems and running first", "finished first"],
};

export const sortText = ({ by, isReversed }: JobSort): string => WORDS[by][isReversed ? 1 : 0];

/** The other orders compare single jobs. */
export const isGroupedByRun = ({ by }: JobSort): boolean =>
  by === "submitted" || by === "attention";

export type Wanted = {
  readonly filter: JobFilter;
  readonly sort: JobSort;
  /** Keeps the jobs of a run together. */
  readonly byRun?: boolean;
  /** Jobs from a search. The model's copy of a job is newer. */
  readonly found?: readonly Job[] | undefined;
  /** Only the jobs of this node. */
  readonly nodeId?: string;
};

type Kept = {
  readonly version: number;
  readonly sort: JobSort;
  readonly found: Wanted["found"];
  readonly nodeId: string | undefined;
  readonly all: readonly Job[];
  filter: JobFilter | null;
  byRun: boolean;
  rows: readonly Job[];
};

const kept = new WeakMap<Model, Kept>();

/**
 * The filtered jobs in sort order; jobs of one submission are ordered as in `nl ps`. A job that has
 * been rerun is listed only if the filter names its ID, and nl's own test job only if it has a
 * name or an ID. Both the key handler and the next frame call
 * this, so the sorted list is cached and only filtered again.
 */
export function jobRows(model: Model, wanted: Wanted): readonly Job[] {
  const { filter, sort, byRun = false, found, nodeId } = wanted;
  let known = kept.get(model);
  if (
    known?.version !== model.version ||
    known.sort !== sort ||
    known.found !== found ||
    known.nodeId !== nodeId
  ) {
    const all = inOrder(model, wanted);
    known = { version: model.version, sort, found, nodeId, all, filter: null, byRun, rows: all };
    kept.set(model, known);
  }
  if (known.filter !== filter || known.byRun !== byRun) {
    // A job whose rerun was removed, or is not loaded, stays listed.
    const isReplaced = ({ finishedAt, newerRun = "" }: Job): boolean =>
      finishedAt > 0 && model.jobs.has(newerRun);
    const isNamed = filter.names.length + filter.words.length + filter.ids.length > 0;
    const rows = known.all.filter(
      (job) =>
        (isNamed || !isSpentTestJob(job)) &&
        (!isReplaced(job) || namesId(filter, job)) &&
        jobMatches(job, filter),
    );
    Object.assign(known, {
      filter,
      byRun,
      rows: byRun ? groupedByRun(rows, sort.by === "submitted") : rows,
    });
  }
  return known.rows;
}

const namesId = ({ ids, words }: JobFilter, { id }: Job): boolean =>
  ids.length > 0 || words.some((word) => isPartOfId(word, id));

/** Maintenance leaves one for every node. A failed one stays listed, because it needs attention. */
const isSpentTestJob = ({ spec, state }: Job): boolean =>
  spec?.name === TEST_JOB_NAME && (state === "completed" || state === "cancelled");

const NO_LABELS = {};

export function jobMatches(job: Job, filter: JobFilter): boolean {
  if (filter === EVERYTHING) return true;
  const { id, nodeId, spec, origin, schedule = "", elements } = job;
  const [name, title] = [jobDisplayName(job), jobTitle(job)];
  return matches(filter, {
    principal: job.principal,
    id,
    name: name === title ? name : `${name} ${title}`,
    origin: origin?.name ?? schedule,
    date: () => runDate(job.scheduledAt, origin?.timezone),
    state: job.state,
    hasFailedElements: (elements?.failed ?? 0) > 0,
    nodeId,
    labels: spec?.labels ?? NO_LABELS,
  });
}

function inOrder(model: Model, { sort, found = [], nodeId }: Wanted): readonly Job[] {
  const { by, isReversed } = sort;
  const { jobs: urgent, failures } = cachedAttention(model);
  const first = new Map(by === "attention" ? urgent : []);
  if (sort === ACTIVE_FIRST) for (const id of failures.keys()) first.delete(id);
  const older = found.filter(({ id }) => !model.jobs.has(id));
  const others = [...model.jobs.values(), ...older].filter(({ id }) => !first.has(id));
  const rows = [
    ...Array.from(first.values(), (job, at) => ({ job, key: at })),
    ...others.map((job) => ({ job, key: sortValue(job, by, model) })),
  ].filter(({ job }) => nodeId === undefined || job.nodeId === nodeId);
  const sign = isReversed ? -1 : 1;
  rows.sort((a, b) => {
    if (a.key === b.key) return sign * bySubmission(a.job, b.job);
    if (by === "node") return sign * compareNaturally(a.job.nodeId, b.job.nodeId);
    return a.key < b.key ? -sign : sign;
  });
  return rows.map(({ job }) => job);
}

const bySubmission = (a: Job, b: Job): number =>
  a.arrayIndex - b.arrayIndex ||
  b.submittedIndex - a.submittedIndex ||
  b.submittedOrder - a.submittedOrder ||
  (a.id < b.id ? 1 : -1);

/** States that need attention come first. */
const STATES = ["failed", "running", "assigned", "pending", "cancelled", "completed"];

/** Sort value, in ascending order. */
function sortValue(job: Job, by: SortKey, { updatedAt: now, polled }: Model): string | number {
  switch (by) {
    case "submitted":
      return 0;
    case "time":
      return (job.startedAt || job.submittedAt) - (job.finishedAt || now);
    case "state":
      return STATES.indexOf(job.state);
    case "name":
      return jobTitle(job);
    case "node":
      return job.nodeId;
    case "cpu":
      return amountKey(polled.usage?.jobs.get(job.id)?.cpuUsedMillis, job.spec?.cpuMillis);
    case "memory":
      return amountKey(polled.usage?.jobs.get(job.id)?.memoryUsedBytes, job.spec?.memoryBytes);
    case "attention":
      return activityKey(job);
    default:
      return by satisfies never;
  }
}

/** Separates groups of sort values: larger than any timestamp or amount. */
const GROUP = 2 ** 50;

/** Measured jobs come first, by use; the others follow by reservation. */
const amountKey = (used: number | undefined, reserved = 0): number =>
  used === undefined ? -reserved : -GROUP - used;

/** Active jobs are listed oldest first, so that short jobs do not move the rows of long ones. */
function activityKey({ state, submittedAt, startedAt, finishedAt }: Job): number {
  if (finishedAt > 0) return 4 * GROUP - finishedAt;
  return state === "pending" ? 2 * GROUP + submittedAt : GROUP + (startedAt || submittedAt);
}
