import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { HostsService } from "../../../proto/gen/nl/v1/hosts.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import { QueueService } from "../../../proto/gen/nl/v1/queue.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { createLogin, createToken, whoAmI } from "../access/access.ts";
import {
  issueCertificate,
  listCredentials,
  logIn,
  renewCertificate,
  revokeCredential,
} from "../access/credentials.ts";
import { rotateAuthority } from "../access/rotate-authority.ts";
import { listUsers, removeUser, setUser } from "../access/users.ts";
import { createJoinToken, join, revokeJoinToken } from "../cluster/joining.ts";
import { listLog } from "../cluster/list-log.ts";
import { listMembers, promoteMember, removeMember } from "../cluster/members.ts";
import { getDigest, getStatus } from "../cluster/status.ts";
import { transferLeader } from "../cluster/transfer-leader.ts";
import { getFlow, listFlows, rerunFlow, submitFlow } from "../flows/flows.ts";
import { cancelJob } from "../jobs/cancel-job.ts";
import { EXEC_BYTES_MAX, exec } from "../jobs/exec.ts";
import { getJob, waitJob } from "../jobs/get-job.ts";
import { dropDeadLetters, holdJob, releaseJob } from "../jobs/hold-job.ts";
import { listJobs } from "../jobs/list-jobs.ts";
import { explainJob, listQueue } from "../jobs/queue.ts";
import { removeJob } from "../jobs/remove-job.ts";
import { rerunJob } from "../jobs/rerun-job.ts";
import { signalJob } from "../jobs/signal-job.ts";
import { readNewer, readSubmission, readSubmissions } from "../jobs/submit/submission.ts";
import { submitJob, submitJobs, submitNewer } from "../jobs/submit/submit-job.ts";
import { waitAny } from "../jobs/wait-any.ts";
import { INPUT_BYTES_MAX, writeInput } from "../jobs/write-input.ts";
import { drainNode, listNodes, undrainNode } from "../nodes/nodes.ts";
import { reloadSettings } from "../nodes/reload-settings.ts";
import { holdAuthorities, renewNode } from "../nodes/renew-node.ts";
import { heartbeat, register, report } from "../nodes/worker.ts";
import { holdTasks } from "../nodes/worker-session.ts";
import { listQuotas, listUsage, setQuota } from "../quotas/quotas.ts";
import { pauseSchedule, removeSchedule, runSchedule } from "../schedules/change-schedule.ts";
import { putSchedule, SCHEDULE_BYTES_MAX } from "../schedules/put-schedule.ts";
import { getSchedule, listSchedules } from "../schedules/read-schedules.ts";
import { listSecrets, removeSecret, setSecret } from "../secrets/secrets.ts";
import {
  getTemplate,
  listTemplates,
  putTemplate,
  removeTemplate,
  renderTemplate,
} from "../templates/templates.ts";
import { putUpload, readUpload } from "../uploads/uploads.ts";
import { callMany } from "./call-many.ts";
import { BATCH_BYTES_MAX, type Method, method } from "./method.ts";

export const submitJobsMethod = method(
  { ...JobsService.submitJobs, requestDeserialize: readSubmissions },
  { place: "leader", limitBytes: BATCH_BYTES_MAX },
  submitJobs,
);

const SINGLE: ReadonlyMap<string, Method> = new Map(
  [
    method(
      { ...JobsService.submitJob, requestDeserialize: readSubmission },
      { place: "leader" },
      submitJob,
    ),
    submitJobsMethod,
    method(
      { ...JobsService.submitNewer, requestDeserialize: readNewer },
      { place: "leader", limitBytes: BATCH_BYTES_MAX },
      submitNewer,
    ),
    method(JobsService.getJob, { place: "here" }, getJob),
    method(JobsService.listJobs, { place: "here" }, listJobs),
    method(JobsService.waitJob, { place: "here", waits: true }, waitJob),
    method(CallsService.waitAny, { place: "here", waits: true }, waitAny),
    method(JobsService.cancelJob, { place: "leader" }, cancelJob),
    method(JobsService.removeJob, { place: "leader" }, removeJob),
    method(JobsService.holdJob, { place: "leader" }, holdJob),
    method(JobsService.releaseJob, { place: "leader" }, releaseJob),
    method(JobsService.rerunJob, { place: "leader" }, rerunJob),
    method(
      JobsService.dropDeadLetters,
      { place: "leader", limitBytes: BATCH_BYTES_MAX },
      dropDeadLetters,
    ),
    method(SharesService.listUsage, { place: "here" }, listUsage),
    method(SharesService.listQuotas, { place: "here" }, listQuotas),
    method(SharesService.setQuota, { place: "leader" }, setQuota),
    method(FlowsService.submitFlow, { place: "leader", limitBytes: BATCH_BYTES_MAX }, submitFlow),
    method(FlowsService.listFlows, { place: "here" }, listFlows),
    method(FlowsService.getFlow, { place: "here" }, getFlow),
    method(FlowsService.rerunFlow, { place: "leader" }, rerunFlow),
    method(
      JobsService.writeInput,
      { place: "here", limitBytes: INPUT_BYTES_MAX, waits: true },
      writeInput,
    ),
    method(JobsService.signalJob, { place: "here" }, signalJob),
    method(
      ProgramsService.exchange,
      { place: "here", limitBytes: EXEC_BYTES_MAX, waits: true },
      exec,
    ),
    method(JobsService.putUpload, { place: "here", limitBytes: INPUT_BYTES_MAX }, putUpload),
    method(WorkerService.readUpload, { place: "here" }, readUpload),
    method(QueueService.listQueue, { place: "here" }, listQueue),
    method(QueueService.explainJob, { place: "here" }, explainJob),
    method(NodesService.listNodes, { place: "here" }, listNodes),
    method(NodesService.drainNode, { place: "leader" }, drainNode),
    method(NodesService.undrainNode, { place: "leader" }, undrainNode),
    method(ClusterService.getStatus, { place: "here" }, getStatus),
    method(ClusterService.getDigest, { place: "leader" }, getDigest),
    method(ClusterService.transferLeader, { place: "leader" }, transferLeader),
    method(ClusterService.listLog, { place: "here" }, listLog),
    method(ClusterService.listMembers, { place: "leader" }, listMembers),
    method(ClusterService.createJoinToken, { place: "leader" }, createJoinToken),
    method(ClusterService.revokeJoinToken, { place: "leader" }, revokeJoinToken),
    method(ClusterService.join, { place: "leader" }, join),
    method(ClusterService.promoteMember, { place: "leader" }, promoteMember),
    method(ClusterService.removeMember, { place: "leader" }, removeMember),
    method(AccessService.createToken, { place: "leader" }, createToken),
    method(AccessService.createLogin, { place: "here" }, createLogin),
    method(SecretsService.setSecret, { place: "leader" }, setSecret),
    method(SecretsService.listSecrets, { place: "here" }, listSecrets),
    method(SecretsService.removeSecret, { place: "leader" }, removeSecret),
    method(TemplatesService.putTemplate, { place: "leader" }, putTemplate),
    method(TemplatesService.getTemplate, { place: "here" }, getTemplate),
    method(TemplatesService.listTemplates, { place: "here" }, listTemplates),
    method(TemplatesService.removeTemplate, { place: "leader" }, removeTemplate),
    method(TemplatesService.renderTemplate, { place: "here" }, renderTemplate),
    method(
      SchedulesService.putSchedule,
      { place: "leader", limitBytes: SCHEDULE_BYTES_MAX },
      putSchedule,
    ),
    method(SchedulesService.listSchedules, { place: "here" }, listSchedules),
    method(SchedulesService.getSchedule, { place: "here" }, getSchedule),
    method(SchedulesService.removeSchedule, { place: "leader" }, removeSchedule),
    method(SchedulesService.pauseSchedule, { place: "leader" }, pauseSchedule),
    method(SchedulesService.runSchedule, { place: "leader" }, runSchedule),
    method(AccessService.whoAmI, { place: "here" }, whoAmI),
    method(AccessService.issueCertificate, { place: "leader" }, issueCertificate),
    method(AccessService.renewCertificate, { place: "leader" }, renewCertificate),
    method(UpkeepService.renewNode, { place: "here" }, renewNode),
    method(UpkeepService.rotateAuthority, { place: "leader" }, rotateAuthority),
    method(UpkeepService.reloadSettings, { place: "here" }, reloadSettings),
    method(UpkeepService.holdAuthorities, { place: "here" }, holdAuthorities),
    method(AccessService.logIn, { place: "leader" }, logIn),
    method(AccessService.listCredentials, { place: "here" }, listCredentials),
    method(AccessService.revokeCredential, { place: "leader" }, revokeCredential),
    method(AccessService.listUsers, { place: "here" }, listUsers),
    method(AccessService.setUser, { place: "leader" }, setUser),
    method(AccessService.removeUser, { place: "leader" }, removeUser),
    method(WorkerService.heartbeat, { place: "leader" }, heartbeat),
    method(WorkerService.report, { place: "leader", limitBytes: BATCH_BYTES_MAX }, report),
    method(WorkerService.register, { place: "leader" }, register),
    method(HostsService.holdTasks, { place: "leader", limitBytes: BATCH_BYTES_MAX }, holdTasks),
  ].map((one) => [one.path, one]),
);

const many = callMany(SINGLE);

/** Every call with one answer, by its full name: what gRPC, HTTP and a forwarded call can reach. */
export const METHODS: ReadonlyMap<string, Method> = new Map([...SINGLE, [many.path, many]]);
