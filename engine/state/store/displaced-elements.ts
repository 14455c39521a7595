import type { JobId } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { elementId } from "../jobs/element-id.ts";
import type { ExpiredJob } from "./expired-jobs.ts";

/**
 * Elements whose usual id was taken by another job (`arrays.ts`). Derived from the jobs, and not
 * stored. Mutable; owned by `JobRelations`.
 */
export class DisplacedElements {
  /** By the usual id. */
  readonly #ids = new Map<JobId, JobId>();

  add({ id, links }: Job): void {
    if (links === null || links.array === "") return;
    const usual = elementId(links.array, links.index);
    if (usual !== id) this.#ids.set(usual, id);
  }

  remove({ id, links }: Job): void {
    if (this.#ids.size === 0 || links === null || links.array === "") return;
    const usual = elementId(links.array, links.index);
    if (this.#ids.get(usual) === id) this.#ids.delete(usual);
  }

  /** Never another job that has the usual id of the element. */
  find(jobs: ClusterView["jobs"], array: JobId, index: number): Job | undefined {
    const usual = elementId(array, index);
    const job = jobs.get(this.#ids.get(usual) ?? usual);
    return job?.links?.array === array ? job : undefined;
  }
}

/** The tombstone of a deleted element. */
export function expiredElement(
  view: ClusterView,
  array: Job,
  index: number,
): ExpiredJob | undefined {
  const expired = view.expired(elementId(array.id, index));
  if (expired === undefined) return undefined;
  return expired.principal === "" || mayAccess(array, expired) ? expired : undefined;
}
