import type { Job } from "../../../engine/client/client.ts";
import type { Selected } from "./selection.ts";

export const isCurrent = ({ replaced }: Selected): boolean => replaced !== "all";

/** Equal for a job and all its reruns. */
export const latestRunId = ({ id, newerRun }: Job): string => newerRun || id;

export const isArray = ({ spec, array }: Job): boolean => spec?.array !== undefined && array === "";

/** In the order in which the elements are created. */
export function elementIndexes({ spec }: Job): readonly number[] {
  const { only = [], count = 0 } = spec?.array ?? {};
  return only.length > 0 ? only : Array.from({ length: count }, (_, index) => index);
}

/** Each job with its reruns, by default without the replaced ones. A rerun has the position of its job. */
export function inSubmissionOrder(
  newestFirst: readonly Selected[],
  isWanted: (one: Selected) => boolean = isCurrent,
): readonly (readonly Selected[])[] {
  const runs = Map.groupBy(newestFirst.toReversed(), ({ id, job }) =>
    job ? latestRunId(job) : id,
  );
  return [...runs.values()].map((all) => all.filter(isWanted)).filter(({ length }) => length > 0);
}

/** A rerun replaces an element only once that has finished. */
export const isReplacedElement = ({ replaced }: Selected, element: Job): boolean =>
  element.array !== "" &&
  element.finishedAt > 0 &&
  typeof replaced === "object" &&
  replaced.has(element.arrayIndex);
