import { errorsAmong } from "../../engine/documents/checks.ts";
import type { ReviewedSchedule } from "../../engine/schedules/documents-checks.ts";
import {
  emptySandbox,
  needsAmong,
  scheduleErrors,
} from "../../engine/schedules/documents-checks.ts";
import { type NamedResource, subjectOf } from "../apply/desired-resource.ts";
import { throwChecks } from "./throw-checks.ts";

export const reviewedOf = ({ resource: { reviewed } }: NamedResource): ReviewedSchedule[] =>
  reviewed === undefined ? [] : [{ ...reviewed, ...reviewed.alert }];

/**
 * Throws the errors of the schedules among `resources`. `all` has their needs, as far as files
 * define them. With a cluster, its job defaults decide whether a sandbox is empty.
 */
export function checkSchedules(
  resources: readonly NamedResource[],
  { all, hasCluster }: { readonly all: readonly NamedResource[]; readonly hasCluster: boolean },
): void {
  const find = needsAmong(all.flatMap(reviewedOf));
  const errors = resources.flatMap((resource) =>
    reviewedOf(resource)
      .flatMap((one) => [
        ...(hasCluster ? [] : errorsAmong(emptySandbox(one.jobs), one.accept)),
        ...scheduleErrors(one, find),
      ])
      .map((check) => ({ ...check, resource })),
  );
  throwChecks(errors, ({ resource }) => subjectOf(resource));
}
