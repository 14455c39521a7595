import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { FlowsService, RerunOptions } from "../../../proto/gen/nl/v1/flows.ts";
import { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import { CancelJobRequest, JobsService, ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { NotificationsService } from "../../../proto/gen/nl/v1/notifications.ts";
import { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import { QueueService } from "../../../proto/gen/nl/v1/queue.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import { SelectionService } from "../../../proto/gen/nl/v1/selection.ts";
import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { scheduleToMessage } from "../../schedules/model/schedule-message.ts";
import type { Role } from "../../security/identity.ts";
import { newJobId } from "./live-cluster.ts";
import { type Objects, PRIVATE_SPEC, scheduleOf } from "./user-objects.ts";

export type Rpc = {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  requestSerialize(request: never): Buffer;
  requestDeserialize(bytes: Buffer): object;
  responseDeserialize(bytes: Buffer): unknown;
};

/** One field of one call that names an object. */
export type Row = {
  readonly rpc: Rpc;
  /** As `requestFields` spells it. */
  readonly field: string;
  /** The weakest role that may name another user's object there. */
  readonly others: Role | "nobody";
  /** `named` makes the object that the field names; `mine` whatever else the request needs. */
  readonly request: (named: Objects, mine: Objects) => Promise<object>;
};

type Request = Row["request"];

const row = (rpc: Rpc, field: string, others: Row["others"], request: Request): Row => ({
  rpc,
  field,
  others,
  request,
});

const job: Request = async (named) => ({ jobId: await named.job() });
const jobs: Request = async (named) => ({ jobIds: [await named.job()] });
const schedule: Request = async (named) => ({ name: await named.schedule() });
const template: Request = async (named) => ({ name: await named.template() });

const SPEC = specToMessage(PRIVATE_SPEC);
const flowWith = (spec: JobSpec) => ({
  name: "f",
  jobs: [{ name: "a", spec: specToMessage(spec) }],
});
const jobWith = (spec: JobSpec) => ({ jobId: newJobId(), spec: specToMessage(spec) });

const BATCHES = [JobsService.submitJobs, JobsService.submitNewer, JobsService.submitStream];

/** Every call that takes a job spec: where the spec is, and a request around it. */
const SPEC_CALLS: readonly {
  readonly rpc: Rpc;
  readonly at: string;
  readonly around: (spec: JobSpec, mine: Objects) => object | Promise<object>;
}[] = [
  { rpc: JobsService.submitJob, at: "spec", around: jobWith },
  ...BATCHES.map((rpc) => ({
    rpc,
    at: "jobs.spec",
    around: (spec: JobSpec) => ({ jobs: [jobWith(spec)] }),
  })),
  {
    rpc: JobsService.rerunJob,
    at: "spec",
    around: async (spec, mine) => ({
      jobId: await mine.job(),
      newJobId: newJobId(),
      spec: specToMessage(spec),
    }),
  },
  {
    rpc: FlowsService.submitFlow,
    at: "jobs.spec",
    around: (spec) => ({ flowId: newJobId(), ...flowWith(spec) }),
  },
  {
    rpc: FlowsService.rerunFlow,
    at: "options.jobs.spec",
    around: async (spec, mine) => ({
      flow: await mine.flow(),
      newFlowId: newJobId(),
      options: RerunOptions.fromPartial({ jobs: flowWith(spec).jobs }),
    }),
  },
  {
    rpc: SchedulesService.putSchedule,
    at: "schedule.jobs.spec",
    around: (spec) => ({ schedule: scheduleToMessage(scheduleOf(newJobId(), spec)) }),
  },
];

/** Every field of a job spec that names an object. */
const SPEC_FIELDS: readonly {
  readonly field: string;
  readonly others: Row["others"];
  readonly change: (named: Objects) => Promise<Partial<JobSpec>>;
}[] = [
  {
    field: "upload",
    others: "nobody",
    change: async (named) => ({ upload: await named.upload() }),
  },
  {
    field: "array.items_hash",
    others: "nobody",
    change: async (named) => ({
      array: { count: 1, maxParallel: 0, items: [], only: [], itemsHash: await named.upload() },
    }),
  },
  {
    field: "secrets.name",
    others: "admin",
    change: async (named) => ({ secrets: [{ name: await named.secret(), variable: "S" }] }),
  },
  {
    field: "notify.secret",
    others: "admin",
    change: async (named) => ({
      notify: [{ to: "command", when: "failure", secret: await named.secret() }],
    }),
  },
  // Anyone may wait for any job. Files and results pass only within one owner.
  {
    field: "after.job",
    others: "submitter",
    change: async (named) => ({ after: [{ job: await named.job(), when: "any" }] }),
  },
  // The array is accepted, and fails unless that job has the same owner (`items-source.ts`).
  {
    field: "array.items_from",
    others: "submitter",
    change: async (named) => {
      const job = await named.job();
      const array = { count: 0, maxParallel: 0, items: [], only: [], itemsFrom: job };
      return { after: [{ job, when: "success" }], array };
    },
  },
];

const SPEC_ROWS = SPEC_CALLS.flatMap(({ rpc, at, around }) =>
  SPEC_FIELDS.map(({ field, others, change }) =>
    row(rpc, `${at}.${field}`, others, async (named, mine) =>
      around({ ...PRIVATE_SPEC, ...(await change(named)) }, mine),
    ),
  ),
);

/** Ids that a caller chooses. The requests repeat the named object exactly. */
const ID_ROWS: readonly Row[] = [
  row(JobsService.submitJob, "job_id", "nobody", async (named) => ({
    jobId: await named.job(),
    spec: SPEC,
  })),
  ...BATCHES.map((rpc) =>
    row(rpc, "jobs.job_id", "nobody", async (named) => ({
      jobs: [{ jobId: await named.job(), spec: SPEC }],
    })),
  ),
  row(JobsService.rerunJob, "new_job_id", "nobody", async (named, mine) => ({
    jobId: await mine.job(),
    newJobId: await named.job(),
  })),
  row(JobsService.debugJob, "new_job_id", "nobody", async (named, mine) => ({
    jobId: await mine.job(),
    // An ordinary job has another spec than a debug job, so its id conflicts for its owner too.
    newJobId: named === mine ? newJobId() : await named.job(),
  })),
  row(FlowsService.submitFlow, "flow_id", "nobody", async (named) => ({
    flowId: await named.flow(),
    ...flowWith(PRIVATE_SPEC),
  })),
  row(FlowsService.rerunFlow, "new_flow_id", "nobody", async (named, mine) => ({
    flow: await mine.flow(),
    newFlowId: await named.flow(),
  })),
  row(SchedulesService.runSchedule, "job_id", "nobody", async (named, mine) => ({
    name: await mine.schedule(),
    jobId: await named.job(),
  })),
];

const JOB_ROWS: readonly Row[] = [
  row(JobsService.getJob, "job_id", "viewer", job),
  row(JobsService.waitJob, "job_id", "viewer", job),
  row(CallsService.waitAny, "job_ids", "viewer", jobs),
  row(CallsService.waitElements, "job_id", "viewer", async (named) => ({
    jobId: await named.array(),
  })),
  row(QueueService.explainJob, "job_id", "viewer", job),
  row(WatchService.watch, "job_id", "viewer", job),
  row(WatchService.watch, "array", "viewer", async (named) => ({ array: await named.job() })),
  row(JobsService.listJobs, "array", "viewer", async (named) => ({ array: await named.job() })),
  row(JobsService.listJobs, "flow", "viewer", async (named) => ({ flow: await named.flow() })),
  row(SelectionService.selectJobs, "words", "viewer", async (named) => ({
    words: [await named.job()],
  })),
  row(SelectionService.selectJobs, "filter.flow", "viewer", async (named) => ({
    filter: ListJobsRequest.fromPartial({ flow: await named.flow() }),
  })),
  row(SelectionService.selectJobs, "filter.array", "viewer", async (named) => ({
    filter: ListJobsRequest.fromPartial({ array: await named.array() }),
  })),
  row(JobsService.cancelJob, "job_id", "operator", job),
  row(JobsService.holdJob, "job_id", "operator", job),
  row(JobsService.releaseJob, "job_id", "operator", job),
  row(JobsService.approveJob, "job_id", "operator", job),
  row(JobsService.rejectJob, "job_id", "operator", job),
  row(JobsService.removeJob, "job_id", "operator", job),
  row(JobsService.readOutput, "job_id", "operator", job),
  row(JobsService.readArtifacts, "job_id", "operator", job),
  row(JobsService.writeInput, "job_id", "admin", job),
  row(JobsService.dropDeadLetters, "job_ids", "operator", jobs),
  row(JobsService.signalJob, "job_id", "operator", async (named) => ({
    jobId: await named.job(),
    signal: "SIGHUP",
  })),
  row(HistoryService.getChanges, "job_ids", "viewer", jobs),
  row(HistoryService.getChanges, "flow", "viewer", async (named) => ({ flow: await named.flow() })),
  row(JobsService.debugJob, "job_id", "nobody", async (named) => ({
    jobId: await named.job(),
    newJobId: newJobId(),
  })),
  row(JobsService.rerunJob, "job_id", "operator", async (named) => ({
    jobId: await named.job(),
    newJobId: newJobId(),
  })),
  row(JobsService.rerunJob, "job_id", "nobody", async (named) => ({
    jobId: await named.job(),
    newJobId: newJobId(),
    spec: { ...SPEC, priority: 90 },
  })),
  row(ProgramsService.exchange, "job_id", "admin", job),
  row(CallsService.many, "method", "operator", async (named) => ({
    method: JobsService.cancelJob.path,
    requests: [Buffer.from(CancelJobRequest.encode({ jobId: await named.job() }).finish())],
  })),
  row(HistoryService.getTimeline, "flow", "viewer", async (named) => ({
    flow: await named.flow(),
  })),
  row(FlowsService.getFlow, "flow", "viewer", async (named) => ({ flow: await named.flow() })),
  row(FlowsService.rerunFlow, "flow", "operator", async (named) => ({
    flow: await named.flow(),
    newFlowId: newJobId(),
  })),
];

const RECORD_ROWS: readonly Row[] = [
  row(SchedulesService.getSchedule, "name", "viewer", schedule),
  row(HistoryService.listScheduleRuns, "name", "viewer", schedule),
  row(SchedulesService.pauseSchedule, "name", "operator", schedule),
  row(SchedulesService.setScheduleTimes, "name", "admin", async (named) => ({
    name: await named.schedule(),
    cron: "0 0 2 1 *",
  })),
  row(SchedulesService.removeSchedule, "name", "operator", schedule),
  row(SchedulesService.runSchedule, "name", "operator", async (named) => ({
    name: await named.schedule(),
    jobId: newJobId(),
  })),
  row(SchedulesService.backfillSchedule, "name", "operator", async (named) => ({
    name: await named.schedule(),
    from: "2020-01-01",
    to: "2020-12-31",
    dryRun: true,
  })),
  row(SchedulesService.putSchedule, "schedule.triggers.needs", "nobody", async (named) => ({
    schedule: scheduleToMessage({ ...scheduleOf(newJobId()), needs: [await named.schedule()] }),
  })),
  row(SchedulesService.putSchedule, "schedule.triggers.webhook.secret", "admin", async (named) => {
    const webhook = { verify: "bearer", secret: await named.secret() };
    return { schedule: scheduleToMessage({ ...scheduleOf(newJobId()), webhook }) };
  }),
  row(SchedulesService.getRun, "name", "viewer", async (named) => ({
    name: await named.startedSchedule(),
  })),
  row(SchedulesService.cancelWaitingRun, "name", "operator", schedule),
  row(SchedulesService.cancelBackfill, "name", "operator", schedule),
  row(SchedulesService.putSchedule, "schedule.name", "admin", async (named) => ({
    schedule: scheduleToMessage({ ...scheduleOf(await named.schedule()), paused: true }),
  })),
  row(SecretsService.setSecret, "name", "admin", async (named) => ({
    name: await named.secret(),
    value: Buffer.from("new"),
    users: [named.user],
  })),
  row(SecretsService.removeSecret, "name", "admin", async (named) => ({
    name: await named.secret(),
  })),
  row(NotificationsService.testNotification, "secret", "admin", async (named) => ({
    to: "command",
    secret: await named.secret(),
  })),
  row(NotificationsService.sendTestNotification, "secret", "admin", async (named) => ({
    to: "command",
    secret: await named.secret(),
  })),
  row(NotificationsService.setDefaultReceivers, "receivers.secret", "admin", async (named) => ({
    receivers: [{ to: "command", format: "", secret: await named.secret(), output: 0 }],
  })),
  // Templates are shared: operators manage them, and every submitter uses them.
  row(TemplatesService.getTemplate, "name", "viewer", template),
  row(TemplatesService.renderTemplate, "name", "submitter", template),
  row(TemplatesService.removeTemplate, "name", "operator", template),
  row(TemplatesService.putTemplate, "name", "operator", async (named) => ({
    name: await named.template(),
    definition: '{"run": "false"}',
  })),
  row(TemplatesService.putTemplate, "definition", "nobody", async (named) => ({
    name: newJobId(),
    definition: JSON.stringify({ run: "true", upload: await named.upload() }),
  })),
  // Anyone may send any bytes; the answer must not claim that they are there already.
  row(JobsService.putUpload, "hash", "submitter", async (named) => ({
    hash: await named.upload(),
    totalBytes: 12,
  })),
  row(JobsService.putUploadList, "archives", "nobody", async (named) => ({
    archives: [await named.upload()],
  })),
  row(JobsService.planUpload, "whole_hash", "submitter", async (named) => ({
    wholeHash: await named.upload(),
    matchesJobs: true,
  })),
  row(AccessService.revokeCredential, "id", "admin", async (named) => ({
    id: await named.token(),
  })),
  row(AccessService.createToken, "user", "admin", async (named) => ({
    user: named.user,
    role: "viewer",
  })),
];

export const ROWS: readonly Row[] = [...JOB_ROWS, ...RECORD_ROWS, ...ID_ROWS, ...SPEC_ROWS];
