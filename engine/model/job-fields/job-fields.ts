import type { JobTable } from "./field.ts";
import { ATTEMPT_FIELDS } from "./subjects/attempt-fields.ts";
import { ENVIRONMENT_FIELDS } from "./subjects/environment-fields.ts";
import { FILE_FIELDS } from "./subjects/file-fields.ts";
import { FLOW_FIELDS } from "./subjects/flow-fields.ts";
import { PLACEMENT_FIELDS } from "./subjects/placement-fields.ts";
import { PROGRAM_FIELDS } from "./subjects/program-fields.ts";
import { SUBMISSION_FIELDS } from "./subjects/submission-fields.ts";

/**
 * Every field of a job, in the order in which the manual and `definition` list them. Defaults, feature
 * levels, the job file schema, range checks, flags, the manual, JSON records, OpenAPI and the conversion
 * to and from protobuf all follow from this table. Rules that involve several fields or need code are in
 * `engine/documents/jobs/spec-rules.ts`.
 */
export const JOB_FIELDS = {
  ...PROGRAM_FIELDS,
  ...ATTEMPT_FIELDS,
  ...ENVIRONMENT_FIELDS,
  ...FILE_FIELDS,
  ...PLACEMENT_FIELDS,
  ...SUBMISSION_FIELDS,
  ...FLOW_FIELDS,
} as const satisfies JobTable;
