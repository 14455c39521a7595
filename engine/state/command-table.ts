import { SCHEDULE_COMMANDS } from "../schedules/state-plugin.ts";
import { ADD_CREDENTIAL } from "./access/add-credential.ts";
import { REMOVE_TEAM } from "./access/remove-team.ts";
import { REMOVE_USER } from "./access/remove-user.ts";
import { REVOKE_CREDENTIAL } from "./access/revoke-credential.ts";
import { SET_TEAM } from "./access/set-team.ts";
import { SET_USER } from "./access/set-user.ts";
import { DECIDE_APPROVAL } from "./approvals/decide-approval.ts";
import { FAIL_UNSUITED } from "./arrays/fail-unsuited.ts";
import { FAN_OUT } from "./arrays/fan-out.ts";
import { FEED_ITEMS } from "./arrays/feed-items.ts";
import { FINISH_EVACUATION } from "./blobs/evacuation.ts";
import { FAIL_WITHOUT_INPUTS } from "./blobs/fail-without-inputs.ts";
import { FORGET_UPLOADS } from "./blobs/forget-uploads.ts";
import { SET_OBJECT_STORE } from "./blobs/object-store.ts";
import { RECORD_BLOBS } from "./blobs/record-blobs.ts";
import { TRIM_BLOBS } from "./blobs/trim-blobs.ts";
import { CREATE_JOIN_TOKEN } from "./cluster/create-join-token.ts";
import { FORCE_FEATURE_LEVEL } from "./cluster/force-feature-level.ts";
import { FORGET_NODE } from "./cluster/forget-node.ts";
import { LEAVE_NODE } from "./cluster/leave-node.ts";
import { NOTE_MEMBERS } from "./cluster/note-members.ts";
import { PAUSE_CLUSTER, RESUME_CLUSTER } from "./cluster/pause-cluster.ts";
import { RAISE_FEATURE_LEVEL } from "./cluster/raise-feature-level.ts";
import { REDEEM_JOIN_TOKEN } from "./cluster/redeem-join-token.ts";
import { REVOKE_JOIN_TOKEN } from "./cluster/revoke-join-token.ts";
import { SET_NODE_HOST } from "./cluster/set-node-host.ts";
import { SET_RAFT_ROLE } from "./cluster/set-raft-role.ts";
import type { CommandBody } from "./command.ts";
import { SET_JOB_DEFAULTS } from "./defaults/job-defaults.ts";
import { RECORD_EVENTS } from "./events/record-events.ts";
import { SET_NODE_RECEIVER } from "./events/set-node-receiver.ts";
import { SUBMIT_FLOW } from "./flows/submit-flow.ts";
import { TIME_OUT_FLOW } from "./flows/time-out-flow.ts";
import { ASSIGN_ATTEMPTS } from "./jobs/attempts/assign-attempts.ts";
import { RECALL_ATTEMPTS } from "./jobs/attempts/recall-attempts.ts";
import { REPORT_ATTEMPTS } from "./jobs/attempts/report-attempts.ts";
import { CANCEL_JOB } from "./jobs/cancel-job.ts";
import { COLLECT_JOBS } from "./jobs/collect-jobs.ts";
import { DROP_DEAD_LETTERS } from "./jobs/dead-letters.ts";
import { HOLD_JOB, RELEASE_JOB } from "./jobs/hold-job.ts";
import { REMOVE_JOB } from "./jobs/remove-job.ts";
import { SUBMIT_JOBS } from "./jobs/submit-jobs.ts";
import { TIME_OUT_PENDING } from "./jobs/time-out-pending.ts";
import type { LogCommand, WireCase } from "./log-command.ts";
import { CONFIRM_BUDGET } from "./memory/confirm-budget.ts";
import { DRAIN_NODE } from "./nodes/drain-node.ts";
import { END_EXEMPTION } from "./nodes/lease-exemption.ts";
import { LOSE_ATTEMPTS, MARK_NODE } from "./nodes/mark-node.ts";
import { REGISTER_NODE } from "./nodes/register-node.ts";
import { REJECT_INSTANCE } from "./nodes/reject-instance.ts";
import { UNDRAIN_NODE } from "./nodes/undrain-node.ts";
import { DROP_NOTIFICATIONS } from "./notifications/drop-notifications.ts";
import { RECORD_DELIVERY } from "./notifications/record-delivery.ts";
import { SET_QUOTA } from "./quotas/set-quota.ts";
import { SET_RESOURCE } from "./resources/set-resource.ts";
import { REMOVE_SECRET } from "./secrets/remove-secret.ts";
import { RESEAL_SECRET } from "./secrets/reseal-secret.ts";
import { RETIRE_KEY } from "./secrets/retired-key.ts";
import { SET_SECRET } from "./secrets/set-secret.ts";
import { RESERVE_SLURM_IDS } from "./slurm/reserve-slurm-ids.ts";
import { PUT_TEMPLATE } from "./templates/put-template.ts";
import { REMOVE_TEMPLATE } from "./templates/remove-template.ts";
import { RECORD_UPLOAD_LIST } from "./uploads/record-upload-list.ts";

/** Every log command, by its case in `command.proto`. A case without a row does not compile. */
export const COMMANDS = {
  submitJobs: SUBMIT_JOBS,
  cancelJob: CANCEL_JOB,
  holdJob: HOLD_JOB,
  releaseJob: RELEASE_JOB,
  decideApproval: DECIDE_APPROVAL,
  timeOutPending: TIME_OUT_PENDING,
  fanOut: FAN_OUT,
  failUnsuited: FAIL_UNSUITED,
  feedItems: FEED_ITEMS,
  removeJob: REMOVE_JOB,
  collectJobs: COLLECT_JOBS,
  dropDeadLetters: DROP_DEAD_LETTERS,
  assignAttempts: ASSIGN_ATTEMPTS,
  recallAttempts: RECALL_ATTEMPTS,
  reportAttempts: REPORT_ATTEMPTS,

  recordBlobs: RECORD_BLOBS,
  recordUploadList: RECORD_UPLOAD_LIST,
  forgetUploads: FORGET_UPLOADS,
  failWithoutInputs: FAIL_WITHOUT_INPUTS,
  finishEvacuation: FINISH_EVACUATION,
  setObjectStore: SET_OBJECT_STORE,
  trimBlobs: TRIM_BLOBS,

  submitFlow: SUBMIT_FLOW,
  timeOutFlow: TIME_OUT_FLOW,

  dropNotices: DROP_NOTIFICATIONS,
  recordDelivery: RECORD_DELIVERY,

  ...SCHEDULE_COMMANDS,

  putTemplate: PUT_TEMPLATE,
  removeTemplate: REMOVE_TEMPLATE,

  setSecret: SET_SECRET,
  removeSecret: REMOVE_SECRET,
  resealSecret: RESEAL_SECRET,
  retireKey: RETIRE_KEY,

  setQuota: SET_QUOTA,
  setResource: SET_RESOURCE,
  setJobDefaults: SET_JOB_DEFAULTS,
  reserveSlurmIds: RESERVE_SLURM_IDS,

  setUser: SET_USER,
  removeUser: REMOVE_USER,
  setTeam: SET_TEAM,
  removeTeam: REMOVE_TEAM,
  addCredential: ADD_CREDENTIAL,
  revokeCredential: REVOKE_CREDENTIAL,

  registerNode: REGISTER_NODE,
  markNode: MARK_NODE,
  rejectInstance: REJECT_INSTANCE,
  loseAttempts: LOSE_ATTEMPTS,
  endExemption: END_EXEMPTION,
  drainNode: DRAIN_NODE,
  undrainNode: UNDRAIN_NODE,

  recordEvents: RECORD_EVENTS,
  setNodeReceiver: SET_NODE_RECEIVER,
  pauseCluster: PAUSE_CLUSTER,
  resumeCluster: RESUME_CLUSTER,
  confirmBudget: CONFIRM_BUDGET,
  raiseFeatureLevel: RAISE_FEATURE_LEVEL,
  forceFeatureLevel: FORCE_FEATURE_LEVEL,
  createJoinToken: CREATE_JOIN_TOKEN,
  revokeJoinToken: REVOKE_JOIN_TOKEN,
  redeemJoinToken: REDEEM_JOIN_TOKEN,
  setSeat: SET_RAFT_ROLE,
  leaveNode: LEAVE_NODE,
  forgetNode: FORGET_NODE,
  noteMembers: NOTE_MEMBERS,
  setNodeHost: SET_NODE_HOST,
} as const satisfies { readonly [Case in WireCase]: { readonly wireCase?: Case } };

declare module "./command.ts" {
  interface Tables {
    readonly commands: typeof COMMANDS;
  }
}

export type AnyLogCommand = Omit<LogCommand<CommandBody, WireCase>, "encode" | "decode"> & {
  readonly encode?: (body: CommandBody) => unknown;
  readonly decode?: (message: unknown) => CommandBody;
};

const BY_KIND = new Map<string, unknown>(
  Object.entries(COMMANDS).map(([wireCase, row]) => [row.kind, { ...row, wireCase }]),
);

/** The compiler cannot see that the row of a body's `kind` accepts that body, hence the cast. */
export const declarationOf = ({ kind }: CommandBody): AnyLogCommand =>
  BY_KIND.get(kind) as AnyLogCommand;
