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
import { readNewer, readSubmission, readSubmissions } from "../messages/submission.ts";
import { createLogin, createToken, whoAmI } from "./access.ts";
import { callMany } from "./call-many.ts";
import { cancelJob } from "./cancel-job.ts";
import { pauseSchedule, removeSchedule, runSchedule } from "./change-schedule.ts";
import {
  issueCertificate,
  listCredentials,
  logIn,
  renewCertificate,
  revokeCredential,
} from "./credentials.ts";
import { EXCHANGE_BYTES_MAX, exchange } from "./exchange.ts";
import { getFlow, listFlows, rerunFlow, submitFlow } from "./flows.ts";
import { getJob, waitJob } from "./get-job.ts";
import { dropDeadLetters, holdJob, releaseJob } from "./hold-job.ts";
import { holdTasks } from "./hold-tasks.ts";
import { createJoinToken, join, revokeJoinToken } from "./joining.ts";
import { listJobs } from "./list-jobs.ts";
import { listLog } from "./list-log.ts";
import { listMembers, promoteMember, removeMember } from "./members.ts";
import { BATCH_BYTES_MAX, type Method, method } from "./method.ts";
import { drainNode, listNodes, undrainNode } from "./nodes.ts";
import { putSchedule, SCHEDULE_BYTES_MAX } from "./put-schedule.ts";
import { explainJob, listQueue } from "./queue.ts";
import { getSchedule, listSchedules } from "./read-schedules.ts";
import { reloadSettings } from "./reload-settings.ts";
import { removeJob } from "./remove-job.ts";
import { holdAuthorities, renewNode } from "./renew-node.ts";
import { rerunJob } from "./rerun-job.ts";
import { rotateAuthority } from "./rotate-authority.ts";
import { listSecrets, removeSecret, setSecret } from "./secrets.ts";
import { listQuotas, listUsage, setQuota } from "./shares.ts";
import { signalJob } from "./signal-job.ts";
import { getDigest, getStatus } from "./status.ts";
import { submitJob, submitJobs, submitNewer } from "./submit-job.ts";
import {
  getTemplate,
  listTemplates,
  putTemplate,
  removeTemplate,
  renderTemplate,
} from "./templates.ts";
import { transferLeader } from "./transfer-leader.ts";
import { putUpload, readUpload } from "./uploads.ts";
import { listUsers, removeUser, setUser } from "./users.ts";
import { waitAny } from "./wait-any.ts";
import { heartbeat, register, report } from "./worker.ts";
import { INPUT_BYTES_MAX, writeInput } from "./write-input.ts";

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
      { place: "here", limitBytes: EXCHANGE_BYTES_MAX, waits: true },
      exchange,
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
