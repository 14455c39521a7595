import {
  BACKFILL,
  CARRIED_VALUE,
  EARLIER_SUCCESS,
  RUN_HISTORY,
  SCHEDULE,
  SCHEDULE_CHANGE,
  SCHEDULE_HEALTH,
  SCHEDULED_RUN,
  UNSTARTED_RUN,
} from "../schedules/state-plugin.ts";
import { CREDENTIAL } from "./access/credential.ts";
import { FORMER_ADMIN } from "./access/former-admin.ts";
import { REMOVED_USER } from "./access/removed-user.ts";
import { TEAM } from "./access/team.ts";
import { USER } from "./access/user.ts";
import { ITEM_BUFFER } from "./arrays/item-buffer.ts";
import { BLOB, UNSEALED } from "./blobs/blob.ts";
import { EVACUATION } from "./blobs/evacuation.ts";
import { OBJECT_STORE_STATE } from "./blobs/object-store.ts";
import { STORE_SHORTAGE } from "./blobs/store-shortage.ts";
import { FORMER_NODE } from "./cluster/former-node.ts";
import { JOIN_TOKEN } from "./cluster/join-token.ts";
import { NODE_HOST } from "./cluster/node-host.ts";
import { PAUSES } from "./cluster/pause.ts";
import { WORKER_NAMES } from "./cluster/worker-names.ts";
import { JOB_DEFAULTS } from "./defaults/job-defaults.ts";
import { CLUSTER_EVENT } from "./events/cluster-event.ts";
import { NODE_HEALTH } from "./events/node-health.ts";
import { NODE_RECEIVER } from "./events/node-receiver.ts";
import { DELETED_FLOW, FLOW, RUNNING_FLOW } from "./flows/flow.ts";
import { DEAD_LETTER } from "./jobs/dead-letter.ts";
import { CONFIRMED_BUDGET } from "./memory/memory-budget.ts";
import { LEASE_EXEMPTION } from "./nodes/lease-exemption.ts";
import { NODE } from "./nodes/node.ts";
import { DEFAULT_RECEIVERS } from "./notifications/default-receivers.ts";
import { FAILING_RECEIVER } from "./notifications/failing-receiver.ts";
import { NOTIFICATION } from "./notifications/notification.ts";
import { SENT_MAIL } from "./notifications/sent-mail.ts";
import { QUOTA } from "./quotas/quota.ts";
import { LABEL_USAGE, USAGE } from "./quotas/usage.ts";
import { RESERVATION } from "./resources/reservation.ts";
import { RESOURCE } from "./resources/resource.ts";
import { RETIRED_KEY } from "./secrets/retired-key.ts";
import { SECRET } from "./secrets/secret.ts";
import { SLURM_IDS } from "./slurm/slurm-ids.ts";
import { SLURM_RESERVATION } from "./slurm/slurm-reservation.ts";
import type { RecordKind } from "./store/record-kind.ts";
import { TEMPLATE } from "./templates/template.ts";
import { UPLOAD_LIST } from "./uploads/upload-list.ts";

/** Every kind except jobs and attempts, in snapshot order. Nodes come first. */
export const RECORD_KINDS: readonly RecordKind[] = [
  NODE,
  JOIN_TOKEN,
  FORMER_NODE,
  SECRET,
  USER,
  CREDENTIAL,
  FLOW,
  DEAD_LETTER,
  NOTIFICATION,
  QUOTA,
  USAGE,
  LABEL_USAGE,
  TEMPLATE,
  SCHEDULE,
  BACKFILL,
  UNSTARTED_RUN,
  RUNNING_FLOW,
  SCHEDULE_HEALTH,
  FAILING_RECEIVER,
  JOB_DEFAULTS,
  RESOURCE,
  RESERVATION,
  ITEM_BUFFER,
  BLOB,
  UNSEALED,
  EVACUATION,
  OBJECT_STORE_STATE,
  STORE_SHORTAGE,
  LEASE_EXEMPTION,
  WORKER_NAMES,
  SLURM_IDS,
  PAUSES,
  SLURM_RESERVATION,
  DELETED_FLOW,
  RUN_HISTORY,
  SCHEDULED_RUN,
  NODE_HOST,
  TEAM,
  CLUSTER_EVENT,
  NODE_HEALTH,
  NODE_RECEIVER,
  DEFAULT_RECEIVERS,
  CARRIED_VALUE,
  SENT_MAIL,
  EARLIER_SUCCESS,
  SCHEDULE_CHANGE,
  UPLOAD_LIST,
  FORMER_ADMIN,
  REMOVED_USER,
  RETIRED_KEY,
  CONFIRMED_BUDGET,
];

/** The kinds that decide whether a credential is accepted, and which rights its user has. */
export const ACCESS_KINDS: readonly RecordKind[] = [
  USER,
  CREDENTIAL,
  TEAM,
  FORMER_ADMIN,
  REMOVED_USER,
];
