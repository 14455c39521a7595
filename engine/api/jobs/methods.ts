import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import { QueueService } from "../../../proto/gen/nl/v1/queue.ts";
import { type Method, method } from "../pipeline/method.ts";
import { cancelJob } from "./cancel-job.ts";
import { exec } from "./exec.ts";
import { getJob, waitJob } from "./get-job.ts";
import { dropDeadLetters, holdJob, releaseJob } from "./hold-job.ts";
import { listJobs } from "./list-jobs.ts";
import { explainJob, listQueue } from "./queue.ts";
import { removeJob } from "./remove-job.ts";
import { rerunJob } from "./rerun-job.ts";
import { signalJob } from "./signal-job.ts";
import { readNewer, readSubmission, readSubmissions } from "./submit/submission.ts";
import { submitJob, submitJobs, submitNewer } from "./submit/submit-job.ts";
import { waitAny } from "./wait-any.ts";
import { waitElements } from "./wait-elements.ts";
import { writeInput } from "./write-input.ts";

export const submitJobsMethod = method(
  { ...JobsService.submitJobs, requestDeserialize: readSubmissions },
  submitJobs,
);

export const JOB_METHODS: readonly Method[] = [
  submitJobsMethod,
  method({ ...JobsService.submitJob, requestDeserialize: readSubmission }, submitJob),
  method({ ...JobsService.submitNewer, requestDeserialize: readNewer }, submitNewer),
  method(JobsService.getJob, getJob),
  method(JobsService.listJobs, listJobs),
  method(JobsService.waitJob, waitJob),
  method(CallsService.waitAny, waitAny),
  method(CallsService.waitElements, waitElements),
  method(JobsService.cancelJob, cancelJob),
  method(JobsService.removeJob, removeJob),
  method(JobsService.holdJob, holdJob),
  method(JobsService.releaseJob, releaseJob),
  method(JobsService.rerunJob, rerunJob),
  method(JobsService.dropDeadLetters, dropDeadLetters),
  method(JobsService.writeInput, writeInput),
  method(JobsService.signalJob, signalJob),
  method(ProgramsService.exchange, exec),
  method(QueueService.listQueue, listQueue),
  method(QueueService.explainJob, explainJob),
];
