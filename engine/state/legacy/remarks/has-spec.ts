import { renameItemsSource, withoutItems } from "../../../model/job-fields/items-from.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { withoutRestriction } from "../../../model/jobs/restricted.ts";
import { encodeSpec } from "../../jobs/spec-codec.ts";
import { specOf } from "../../jobs/spec-of.ts";
import { beforeGrowth } from "../../jobs/submitted-spec.ts";
import type { Run } from "../../lineage/run.ts";
import { isSameBytes } from "../../store/spec-table.ts";

/** Ignores what nl sets when it starts or repeats a job. */
export function hasSpec({ job, isPartial }: Run, defined: JobSpec): boolean {
  const bytes = (spec: JobSpec): Uint8Array => {
    const array = spec.array && withoutItems(isPartial ? { ...spec.array, only: [] } : spec.array);
    const written = { ...withoutRestriction(beforeGrowth(spec)), after: [], held: false, array };
    return encodeSpec(renameItemsSource(written, () => ""));
  };
  return job !== undefined && isSameBytes(bytes(specOf(job.spec)), bytes(defined));
}
