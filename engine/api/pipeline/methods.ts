import { ACCESS_METHODS } from "../access/methods.ts";
import { BLOB_METHODS } from "../blobs/methods.ts";
import { CLUSTER_METHODS } from "../cluster/methods.ts";
import { DEFAULTS_METHODS } from "../defaults/methods.ts";
import { FLOW_METHODS } from "../flows/methods.ts";
import { HISTORY_METHODS } from "../history/methods.ts";
import { JOB_METHODS } from "../jobs/methods.ts";
import { NODE_METHODS } from "../nodes/methods.ts";
import { NOTIFICATION_METHODS } from "../notifications/methods.ts";
import { QUOTA_METHODS } from "../quotas/methods.ts";
import { RESOURCE_METHODS } from "../resources/methods.ts";
import { SCHEDULE_METHODS } from "../schedules/methods.ts";
import { SECRET_METHODS } from "../secrets/methods.ts";
import { TEMPLATE_METHODS } from "../templates/methods.ts";
import { UPLOAD_METHODS } from "../uploads/methods.ts";
import { callMany } from "./call-many.ts";
import type { Method } from "./method.ts";

const byPath = (methods: readonly Method[]): ReadonlyMap<string, Method> =>
  new Map(methods.map((one) => [one.path, one]));

const FEATURE_METHODS: readonly Method[] = [
  ...ACCESS_METHODS,
  ...CLUSTER_METHODS,
  ...FLOW_METHODS,
  ...HISTORY_METHODS,
  ...JOB_METHODS,
  ...NODE_METHODS,
  ...NOTIFICATION_METHODS,
  ...QUOTA_METHODS,
  ...RESOURCE_METHODS,
  ...DEFAULTS_METHODS,
  ...SCHEDULE_METHODS,
  ...SECRET_METHODS,
  ...TEMPLATE_METHODS,
  ...UPLOAD_METHODS,
  ...BLOB_METHODS,
];

/** Every unary method by its gRPC path. gRPC, HTTP and forwarded calls all dispatch through it. */
export const METHODS = byPath([...FEATURE_METHODS, callMany(byPath(FEATURE_METHODS))]);
