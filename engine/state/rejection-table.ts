import type { NlError } from "../model/error-code.ts";
import { SCHEDULE_REJECTIONS } from "../schedules/state-plugin.ts";
import { ACCESS_REJECTIONS } from "./access/rejection.ts";
import { APPROVAL_REJECTIONS } from "./approvals/rejection.ts";
import { CLUSTER_REJECTIONS } from "./cluster/rejection.ts";
import type { Rejection } from "./command.ts";
import { JOB_REJECTIONS } from "./jobs/rejection.ts";
import { NODE_REJECTIONS } from "./nodes/rejection.ts";
import { QUOTA_REJECTIONS } from "./quotas/rejection.ts";
import { RESOURCE_REJECTIONS } from "./resources/rejection.ts";
import { SECRET_REJECTIONS } from "./secrets/rejection.ts";
import { TEMPLATE_REJECTIONS } from "./templates/rejection.ts";

/** Every kind of rejection, as a function from its fields to the error that the caller gets. */
export const REJECTIONS = {
  ...JOB_REJECTIONS,
  ...APPROVAL_REJECTIONS,
  ...NODE_REJECTIONS,
  ...CLUSTER_REJECTIONS,
  ...ACCESS_REJECTIONS,
  ...QUOTA_REJECTIONS,
  ...RESOURCE_REJECTIONS,
  ...SECRET_REJECTIONS,
  ...TEMPLATE_REJECTIONS,
  ...SCHEDULE_REJECTIONS,
};

declare module "./command.ts" {
  interface Tables {
    readonly rejections: typeof REJECTIONS;
  }
}

export function rejectionError(rejection: Rejection): NlError {
  // `Rejection` is derived from the table, so each kind has the fields that its row takes.
  return (REJECTIONS[rejection.kind] as (fields: Rejection) => NlError)(rejection);
}
