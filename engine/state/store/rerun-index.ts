import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import type { ExpiredJobs } from "./expired-jobs.ts";

const NONE: readonly JobId[] = [];

/** The rerun links of stored jobs, in reverse. Derived, and not stored. Mutable; owned by the store. */
export class RerunIndex {
  readonly #reruns = new Map<JobId, Set<JobId>>();
  /** By array, the stored elements that may have a rerun. */
  readonly #elements = new Map<JobId, Set<JobId>>();
  #added: JobId[] = [];

  /** See `ClusterView.newReruns`. */
  get added(): readonly JobId[] {
    return this.#added;
  }

  add({ id, links }: Job, jobs: ClusterView["jobs"]): void {
    if (!links?.rerunOf) return;
    addToSet(this.#reruns, links.rerunOf, id);
    this.#added.push(id);
    this.#noteRepeated(links.rerunOf, jobs);
  }

  noteTombstone(earlier: JobId | undefined, jobs: ClusterView["jobs"]): void {
    this.#added = [];
    this.#noteRepeated(earlier, jobs);
  }

  #noteRepeated(id: JobId | undefined, jobs: ClusterView["jobs"]): void {
    const job = id && jobs.get(id);
    if (job?.links?.array) addToSet(this.#elements, job.links.array, job.id);
  }

  remove({ id, links }: Job): void {
    this.#added = [];
    if (links?.rerunOf) removeFromSet(this.#reruns, links.rerunOf, id);
    if (links?.array) removeFromSet(this.#elements, links.array, id);
  }

  /** See `ClusterView.rerunIds`. */
  of(id: JobId, expired: ExpiredJobs): readonly JobId[] {
    const [stored, elements] = [this.#reruns.get(id), this.#elements.get(id)];
    if (stored === undefined && elements === undefined) return expired.rerunsOf(id);
    // An element stays listed after its reruns are forgotten, but not in a loaded snapshot.
    const repeated = [...(elements ?? NONE)].filter(
      (element) => this.#reruns.has(element) || expired.rerunsOf(element).length > 0,
    );
    return [...(stored ?? NONE), ...repeated, ...expired.rerunsOf(id)];
  }
}
