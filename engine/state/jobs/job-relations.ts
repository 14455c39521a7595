import { addCount } from "../../lib/collections/add-count.ts";
import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import type { JobId } from "../../model/ids.ts";
import { DisplacedElements } from "../store/displaced-elements.ts";
import { byQueuePosition, ordinalOf, type QueuePosition } from "../store/pending-queue.ts";
import { RerunIndex } from "../store/rerun-index.ts";
import { ScheduledJobs } from "../store/scheduled-jobs.ts";
import { SortedChunks } from "../store/sorted-chunks.ts";
import type { StoredJob } from "../store/state-store.ts";
import { isJobFinished } from "./attempts/attempt-lifecycle.ts";
import { isElement } from "./job-kinds.ts";
import { specOf } from "./spec-of.ts";

/** The holder of a concurrency key, and the jobs that wait for it in queue order. */
type KeyHolders = {
  holder: JobId | null;
  readonly blocked: SortedChunks<StoredJob, QueuePosition>;
};

/** The unfinished elements of an array, and how many of them were never assigned. */
type LiveElements = { readonly ids: Set<JobId>; waiting: number };

const NONE: ReadonlySet<JobId> = new Set();

/**
 * Indexes of dependencies, concurrency keys, arrays and reruns. Derived from job changes, and not
 * stored. Mutable; owned by the state store.
 */
export class JobRelations {
  readonly displaced = new DisplacedElements();
  readonly reruns = new RerunIndex();
  readonly scheduled = new ScheduledJobs();
  readonly #dependents = new Map<JobId, Set<JobId>>();
  /** Unfinished jobs, by owner and dependency. */
  readonly #followers = new Map<string, Set<JobId>>();
  readonly #keys = new Map<string, KeyHolders>();
  /** Keys released in the current entry. */
  readonly #freed = new Set<string>();
  readonly #elements = new Map<JobId, LiveElements>();
  /** The number of stored steps and elements, by flow. */
  readonly #flowSizes = new Map<string, number>();

  /** Updates the indexes. `before` is null for a new job. */
  note(before: StoredJob | null, job: StoredJob): void {
    if (isElement(job)) {
      this.#noteElement(before, job);
    } else if (job.spec.relates) {
      this.#noteDependent(job);
      this.#noteKey(before, job);
    }
  }

  /** The jobs that wait for this one, in submission order. */
  dependentsOf(id: JobId, jobs: ReadonlyMap<JobId, StoredJob>): readonly StoredJob[] {
    const ids = this.#dependents.get(id);
    if (ids === undefined) return [];
    const dependents = [...ids].flatMap((dependent) => jobs.get(dependent) ?? []);
    return dependents.sort((a, b) => ordinalOf(a.queueKey) - ordinalOf(b.queueKey));
  }

  /** The dependents of a job, and the jobs that wait for the concurrency key that it holds. */
  blockedBy(id: JobId, jobs: ReadonlyMap<JobId, StoredJob>): readonly StoredJob[] {
    const dependents = this.dependentsOf(id, jobs);
    const spec = jobs.get(id)?.spec;
    const key = spec?.relates ? specOf(spec).concurrency?.key : undefined;
    const isHolder = key !== undefined && this.holderOf(key) === id;
    return isHolder ? [...dependents, ...this.blockedWith(key)] : dependents;
  }

  get hasFollowers(): boolean {
    return this.#followers.size > 0;
  }

  /** An unfinished job of this user that depends on the given job. */
  followerOf(id: JobId, principal: string, except?: ReadonlySet<JobId>): JobId | undefined {
    const followers = this.#followers.get(`${id} ${principal}`);
    return followers?.values().find((one) => !except?.has(one));
  }

  /** The job that currently holds this key. */
  holderOf(key: string): JobId | null {
    return this.#keys.get(key)?.holder ?? null;
  }

  /** Returns true once after the key was released. */
  takeFreed(key: string): boolean {
    return this.#freed.delete(key);
  }

  /** Blocked jobs with this key, whether they wait for the key or for a dependency. */
  blockedWith(key: string): readonly StoredJob[] {
    return [...(this.#keys.get(key)?.blocked ?? [])];
  }

  liveElements(array: JobId): ReadonlySet<JobId> {
    return this.#elements.get(array)?.ids ?? NONE;
  }

  /** The number of unfinished elements that were never assigned. */
  waitingElements(array: JobId): number {
    return this.#elements.get(array)?.waiting ?? 0;
  }

  /** Any new job, whether or not its spec relates it to others. */
  add(job: StoredJob, jobs: ReadonlyMap<JobId, StoredJob>): void {
    this.displaced.add(job);
    this.reruns.add(job, jobs);
    this.#countInFlow(job, 1);
  }

  remove(job: StoredJob): void {
    this.displaced.remove(job);
    this.scheduled.remove(job);
    this.reruns.remove(job);
    this.#countInFlow(job, -1);
  }

  hasJobOfFlow(flowId: string): boolean {
    return this.#flowSizes.has(flowId);
  }

  #countInFlow({ links }: StoredJob, by: 1 | -1): void {
    if (links?.flow) addCount(this.#flowSizes, links.flow, by);
  }

  #noteElement(before: StoredJob | null, job: StoredJob): void {
    const array = job.links?.array;
    if (array === undefined || array === "") return;
    const live = this.#elements.get(array) ?? { ids: new Set<JobId>(), waiting: 0 };
    this.#elements.set(array, live);
    const waited = before !== null && isNew(before);
    if (waited !== isNew(job)) live.waiting += waited ? -1 : 1;
    if (isJobFinished(job)) live.ids.delete(job.id);
    else live.ids.add(job.id);
    if (live.ids.size === 0) this.#elements.delete(array);
  }

  #noteDependent(job: StoredJob): void {
    const waits = job.state === "pending" && job.reason === "blocked";
    const noteDependent = waits ? addToSet : removeFromSet;
    const noteFollower = isJobFinished(job) ? removeFromSet : addToSet;
    for (const { job: id } of specOf(job.spec).after) {
      noteDependent(this.#dependents, id as JobId, job.id);
      noteFollower(this.#followers, `${id} ${job.principal}`, job.id);
    }
  }

  #noteKey(before: StoredJob | null, job: StoredJob): void {
    const key = specOf(job.spec).concurrency?.key;
    if (key === undefined) return;
    const holders = this.#keys.get(key) ?? {
      holder: null,
      blocked: new SortedChunks(byQueuePosition),
    };
    this.#keys.set(key, holders);
    if (before !== null && isBlocked(before)) holders.blocked.remove(before);
    if (isBlocked(job)) holders.blocked.insert(job);
    if (holdsKey(job)) holders.holder = job.id;
    else if (holders.holder === job.id) {
      holders.holder = null;
      this.#freed.add(key);
    }
    if (holders.holder === null && holders.blocked.size === 0) this.#keys.delete(key);
  }
}

const isNew = (job: StoredJob): boolean => job.state === "pending" && job.run === null;

const isBlocked = (job: StoredJob): boolean => job.state === "pending" && job.reason === "blocked";

/** The job is running, or waits only for capacity. */
const holdsKey = (job: StoredJob): boolean =>
  !isJobFinished(job) && job.reason !== "blocked" && job.reason !== "held";
