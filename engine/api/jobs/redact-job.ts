import { type Job as JobMessage, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { mayAccess, type Owned } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { actorOf, type Caller } from "../pipeline/caller.ts";
import { jobSummaryMessage, withoutSecrets } from "./job-message.ts";

/**
 * Environment values, payloads and webhook URLs are visible to callers that may read the output.
 */
export const maySeeValues = (caller: Caller, object: Owned): boolean =>
  mayAccess(actorOf(caller, JobsService.readOutput.path), object);

export const redactJob = (caller: Caller, job: Job, message: JobMessage): JobMessage =>
  maySeeValues(caller, job) ? message : withoutSecrets(message);

/** A job's state and outcome, without its spec. */
export const briefJob = (caller: Caller, job: Job, view: ClusterView): JobMessage =>
  redactJob(caller, job, { ...jobSummaryMessage(job, view), spec: undefined });
