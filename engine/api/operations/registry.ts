import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { TaskHostService } from "../../../proto/gen/nl/v1/task_host.ts";
import { assert } from "../../lib/assert.ts";
import type { OperationPolicy } from "../../model/operations.ts";
import { HOOK_OPERATIONS, SCHEDULE_OPERATIONS } from "../../schedules/api-plugin.ts";
import { ACCESS_OPERATIONS } from "../access/operations.ts";
import { APPROVAL_OPERATIONS } from "../approvals/operations.ts";
import { BLOB_OPERATIONS } from "../blobs/operations.ts";
import { CLUSTER_OPERATIONS } from "../cluster/operations.ts";
import { DEFAULTS_OPERATIONS } from "../defaults/operations.ts";
import { DIAGNOSIS_OPERATIONS } from "../diagnosis/operations.ts";
import { FLOW_OPERATIONS } from "../flows/operations.ts";
import { HISTORY_OPERATIONS } from "../history/operations.ts";
import type { Route } from "../http/route.ts";
import { JOB_OPERATIONS } from "../jobs/operations.ts";
import { NODE_OPERATIONS } from "../nodes/operations.ts";
import { NOTIFICATION_OPERATIONS } from "../notifications/operations.ts";
import { OUTPUT_OPERATIONS } from "../output/operations.ts";
import { callMany } from "../pipeline/call-many.ts";
import type { Method } from "../pipeline/method.ts";
import { QUOTA_OPERATIONS } from "../quotas/operations.ts";
import { RESOURCE_OPERATIONS } from "../resources/operations.ts";
import { SECRET_OPERATIONS } from "../secrets/operations.ts";
import { SELECTION_OPERATIONS } from "../selection/operations.ts";
import { withWords } from "../selection/word-routes.ts";
import { SLURM_OPERATIONS } from "../slurm/operations.ts";
import { TEMPLATE_OPERATIONS } from "../templates/operations.ts";
import { UPLOAD_OPERATIONS } from "../uploads/operations.ts";
import { WATCH_OPERATIONS } from "../watch/operations.ts";
import { BATCH_BYTES, type Operation, servedByTransport, write } from "./declare.ts";
import { SERVERS, USERS } from "./grants.ts";

const FEATURE_OPERATIONS: readonly Operation[] = [
  ...JOB_OPERATIONS,
  ...OUTPUT_OPERATIONS,
  ...UPLOAD_OPERATIONS,
  ...FLOW_OPERATIONS,
  ...APPROVAL_OPERATIONS,
  ...SCHEDULE_OPERATIONS,
  ...SELECTION_OPERATIONS,
  ...HOOK_OPERATIONS,
  ...TEMPLATE_OPERATIONS,
  ...SECRET_OPERATIONS,
  ...NOTIFICATION_OPERATIONS,
  ...HISTORY_OPERATIONS,
  ...QUOTA_OPERATIONS,
  ...RESOURCE_OPERATIONS,
  ...DEFAULTS_OPERATIONS,
  ...SLURM_OPERATIONS,
  ...NODE_OPERATIONS,
  ...DIAGNOSIS_OPERATIONS,
  ...CLUSTER_OPERATIONS,
  ...WATCH_OPERATIONS,
  ...ACCESS_OPERATIONS,
  ...BLOB_OPERATIONS,
];

export const OPERATIONS: readonly Operation[] = [
  ...FEATURE_OPERATIONS,
  // Each call in the batch is authorized and retried according to its own declaration.
  write(CallsService.many, callMany(methodsByPath(FEATURE_OPERATIONS)), {
    roles: USERS,
    limitBytes: BATCH_BYTES,
  }),
  // The caller can impersonate every user.
  servedByTransport(ForwardService.call, { roles: SERVERS, retry: "never" }),
  // Served only on a Unix socket with mode 0600, never on the mTLS port.
  ...Object.values(TaskHostService).map((rpc) =>
    servedByTransport(rpc, { roles: {}, runsOn: "task-host", retry: "never" }),
  ),
];

/** Every unary method by its gRPC path. gRPC, HTTP and forwarded calls all dispatch through it. */
export const METHODS: ReadonlyMap<string, Method> = methodsByPath(OPERATIONS);

export const ROUTES: readonly Route[] = OPERATIONS.flatMap(({ routes }) => routes).map(withWords);

/** The policies by operation name, which `scripts/generate.ts` writes to `proto/operations.ts`. */
export const DECLARED_POLICIES: Readonly<Record<string, OperationPolicy>> = Object.fromEntries(
  OPERATIONS.map(({ path, policy }) => [path.replace("/nl.v1.", "").replace("/", "."), policy]),
);

export function declaredMethod({ path }: { readonly path: string }): Method {
  const method = METHODS.get(path);
  assert(method !== undefined, `${path} is not declared with a handler`);
  return method;
}

function methodsByPath(operations: readonly Operation[]): ReadonlyMap<string, Method> {
  return new Map(
    operations.flatMap(({ path, method }) => (method === null ? [] : [[path, method]])),
  );
}
