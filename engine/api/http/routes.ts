import { ACCESS_ROUTES } from "../access/routes.ts";
import { whoamiRoute } from "../access/whoami-route.ts";
import { CLUSTER_ROUTES } from "../cluster/routes.ts";
import { snapshotRoute } from "../cluster/snapshot-route.ts";
import { DEFAULTS_ROUTES } from "../defaults/routes.ts";
import { FLOW_ROUTES } from "../flows/routes.ts";
import { HISTORY_ROUTES } from "../history/routes.ts";
import { JOB_ROUTES } from "../jobs/routes.ts";
import { MAINTENANCE_ROUTES } from "../nodes/maintenance-routes.ts";
import { NOTIFICATION_ROUTES } from "../notifications/routes.ts";
import { ARTIFACT_ROUTES } from "../output/artifact-routes.ts";
import { QUOTA_ROUTES } from "../quotas/routes.ts";
import { RESOURCE_ROUTES } from "../resources/routes.ts";
import { SCHEDULE_ROUTES } from "../schedules/routes.ts";
import { SECRET_ROUTES } from "../secrets/routes.ts";
import { TEMPLATE_ROUTES } from "../templates/routes.ts";
import { uploadRoute } from "../uploads/routes.ts";
import { watchRoute } from "../watch/routes.ts";
import type { Route } from "./route.ts";

/** Every REST route. Verbs and paths come from `engine/model/operations.ts`. */
export const ROUTES: readonly Route[] = [
  ...JOB_ROUTES,
  uploadRoute,
  ...ARTIFACT_ROUTES,
  ...FLOW_ROUTES,
  ...CLUSTER_ROUTES,
  ...SCHEDULE_ROUTES,
  ...SECRET_ROUTES,
  ...NOTIFICATION_ROUTES,
  ...HISTORY_ROUTES,
  ...QUOTA_ROUTES,
  ...RESOURCE_ROUTES,
  ...DEFAULTS_ROUTES,
  ...TEMPLATE_ROUTES,
  ...ACCESS_ROUTES,
  ...MAINTENANCE_ROUTES,
  snapshotRoute,
  watchRoute,
  whoamiRoute,
];
