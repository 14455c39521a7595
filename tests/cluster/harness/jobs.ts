import type { Submission } from "../../../engine/client/client.ts";
import { parseJobSpec } from "../../../engine/documents/jobs/parse-job-spec.ts";
import { mintJobId } from "../../../engine/model/ids.ts";
import { bunRandom } from "../../../engine/node/bun-platform.ts";

/** A new job, from the fields of a spec file. */
export function newJob(fields: Readonly<Record<string, unknown>>): Submission {
  const parsed = parseJobSpec(fields);
  if (!parsed.ok) throw new Error(`${parsed.error.field} ${parsed.error.message}`);
  return { jobId: mintJobId((n) => bunRandom().below(n)), spec: parsed.value };
}
