import { unreachable } from "../../lib/assert.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { ProposeFailure } from "../../replica/replica.ts";
import type { Rejection } from "../../state/command.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import type { ExpiredJob, ExpiryRule } from "../../state/store/expired-jobs.ts";
import { scheduleRejection } from "../schedules/errors.ts";

const RETRY_SOON_MILLIS = 200;

/** Had no effect; the caller may wait for a leader and try again. */
export const noLeader = (): NlError =>
  nlError(
    "no_leader",
    "the cluster has no leader at the moment",
    "a majority of the servers must be running and connected to each other: nl status",
    RETRY_SOON_MILLIS,
  );

export const draining = (nodeId: string): NlError =>
  nlError("draining", `node ${nodeId} is stopping`, "try another node", RETRY_SOON_MILLIS);

export const unknownJob = (id: string): NlError =>
  nlError("not_found", `job ${id} not found`, "list jobs with nl ps --all");

/** The error for an expired job that is still remembered. */
export const expiredJob = ({ id, removedAt, rule }: ExpiredJob): NlError =>
  nlError(
    "expired",
    `job ${id} expired on ${new Date(removedAt).toISOString().slice(0, 10)} because of ` +
      `${RULES[rule]}`,
    `nl wait ${id} still returns its exit code`,
  );

const RULES: Readonly<Record<ExpiryRule, string>> = {
  age: "its age (nl agent --keep-jobs)",
  room: "the limit on finished jobs",
  request: "nl rm",
};

export const unknownNode = (id: string): NlError =>
  nlError("not_found", `node ${id} not found`, "list nodes with nl node ls");

export const overloaded = (): NlError =>
  nlError(
    "overloaded",
    "too many requests are waiting to be written to the log",
    "nothing was changed; try again later",
    RETRY_SOON_MILLIS,
  );

/** Why a command did not reach the log. A `low-disk` failure had no effect. */
export type Unproposed =
  | ProposeFailure
  | { readonly kind: "low-disk"; readonly shortage: string }
  /** Rejected by a check in the API, before it was proposed. */
  | { readonly kind: "rejected"; readonly error: NlError };

const RETRY_LOW_DISK_MILLIS = 5_000;

/**
 * Converts a failed proposal to an API error. `subject` names the action, such as "removing job X".
 */
export function proposeError(failure: Unproposed, subject: string): NlError {
  switch (failure.kind) {
    case "not-leader":
    case "transferring":
    case "dropped":
      return noLeader();
    case "overloaded":
      return overloaded();
    case "low-disk":
      return nlError(
        "low_disk",
        failure.shortage,
        "nothing was changed; free up disk space on that node, then try again",
        RETRY_LOW_DISK_MILLIS,
      );
    case "rejected":
      return failure.error;
    case "too-large":
      return nlError(
        "too_large",
        `${subject} failed: the request does not fit in one log entry`,
        "send a smaller request",
      );
    case "indefinite":
      return indefinite(subject);
    case "stopped":
      return nlError("unreachable", "Raft has stopped on this node", "try another node");
    default:
      return unreachable(failure);
  }
}

export const indefinite = (subject: string): NlError =>
  nlError(
    "indefinite",
    `${subject} was not confirmed in time: it may still take effect`,
    "look it up by id, or retry with the same id, which is safe",
    RETRY_SOON_MILLIS,
  );

/** Converts a rejection by the state machine to an API error. */
export function rejectionError(rejection: Rejection): NlError {
  switch (rejection.kind) {
    case "id-taken":
    case "job-conflict":
    case "unknown-job":
    case "already-over":
    case "finally-step":
    case "not-over":
    case "still-needed":
    case "not-waiting":
    case "key-taken":
      return jobRejection(rejection);
    case "unknown-node":
      return unknownNode(rejection.nodeId);
    case "wrong-store":
      return nlError(
        "refused",
        `node ${rejection.nodeId} is not using the data directory that it joined with`,
        "a node whose data was erased must join again under a new id",
      );
    case "leaving":
    case "not-leaving":
    case "still-working":
    case "not-a-server":
    case "name-taken":
    case "removed-node":
    case "too-many-tokens":
    case "bad-token":
      return memberRejection(rejection);
    case "not-draining":
      return nlError("wrong_state", `node ${rejection.nodeId} is not draining`, "nl node ls");
    case "queue-full":
    case "over-quota":
    case "too-many-quotas":
    case "too-many-resources":
      return capacityRejection(rejection);
    case "too-many-secrets":
    case "unknown-secret":
    case "not-your-secret":
    case "secret-of-others":
      return secretRejection(rejection);
    case "not-your-upload":
      return notYourUpload(rejection.hash);
    case "feature-level":
      return nlError(
        "refused",
        `the cluster is at feature level ${rejection.featureLevel}`,
        "run the same version of nl on this node as on the cluster",
      );
    default:
      return scheduleRejection(rejection);
  }
}

/** The error is the same whether or not another user has uploaded it. */
export const notYourUpload = (hash: string): NlError =>
  nlError(
    "forbidden",
    `upload: you have not uploaded ${hash}, or it has expired`,
    "upload it first: use --upload DIR, or POST the tar archive to /v1/uploads/HASH",
  );

type JobRejection = Extract<
  Rejection,
  {
    kind:
      | "id-taken"
      | "job-conflict"
      | "unknown-job"
      | "already-over"
      | "finally-step"
      | "not-over"
      | "still-needed"
      | "not-waiting"
      | "key-taken";
  }
>;

function jobRejection(rejection: JobRejection): NlError {
  switch (rejection.kind) {
    case "id-taken":
      return nlError(
        "job_conflict",
        `the id ${rejection.id} belongs to another user`,
        "use another id or idempotency key",
      );
    case "job-conflict":
      return nlError(
        "job_conflict",
        `job ${rejection.jobId} already exists with a different spec`,
        "use a different id",
      );
    case "unknown-job":
      return unknownJob(rejection.jobId);
    case "already-over":
      return alreadyFinished(rejection);
    case "finally-step":
      // Released clients continue to cancel a flow only after this code.
      return nlError(
        "already_over",
        `job ${rejection.jobId} is a finally step: it runs even if its flow is cancelled`,
        "cancel it after the other steps of the flow have finished",
      );
    case "not-waiting":
      return nlError(
        "wrong_state",
        `job ${rejection.jobId} is ${rejection.state}: only pending jobs can be held or released`,
        `${isJobFinished(rejection) ? "nl rerun" : "nl cancel"} ${rejection.jobId}`,
      );
    case "key-taken":
      return nlError(
        "wrong_state",
        `job ${rejection.jobId} holds the concurrency key ${rejection.key}`,
        `nl wait ${rejection.jobId}, or set overlap: queue to queue the new job`,
      );
    case "not-over":
      return nlError(
        "wrong_state",
        `job ${rejection.jobId} is ${rejection.state}: only finished jobs can be removed`,
        `nl cancel ${rejection.jobId}`,
      );
    case "still-needed":
      return nlError(
        "wrong_state",
        `job ${rejection.by} has not finished and needs the files of job ${rejection.jobId}`,
        `nl wait ${rejection.by}, or nl cancel ${rejection.by}`,
      );
    default:
      return unreachable(rejection);
  }
}

const jobsLeft = (count: number): string =>
  count === 1 ? "1 unfinished job" : `${count} unfinished jobs`;

type CapacityRejection = Extract<
  Rejection,
  { kind: "queue-full" | "over-quota" | "too-many-quotas" | "too-many-resources" }
>;

function capacityRejection(rejection: CapacityRejection): NlError {
  switch (rejection.kind) {
    case "queue-full":
      return nlError(
        "overloaded",
        `the queue has reached its limit of ${rejection.limit} jobs`,
        "try again after some jobs have finished",
        1_000,
      );
    case "over-quota":
      return nlError(
        "overloaded",
        `${rejection.principal.replace(/^user\//, "")} has reached the quota of ` +
          `${jobsLeft(rejection.limit)}`,
        "wait for jobs to finish, or ask an operator to raise the quota: nl quota set",
        1_000,
      );
    case "too-many-resources":
      return nlError(
        "refused",
        `the cluster has reached its limit of ${rejection.limit} resource amounts`,
        "remove one with nl resource rm NAME; --node '*' covers every node",
      );
    case "too-many-quotas":
      return nlError(
        "refused",
        `the cluster has reached its limit of ${rejection.limit} quotas`,
        "remove one with nl quota rm USER; a quota for * covers all other users",
      );
    default:
      return unreachable(rejection);
  }
}

type SecretRejection = Extract<
  Rejection,
  { kind: "too-many-secrets" | "unknown-secret" | "not-your-secret" | "secret-of-others" }
>;

function secretRejection(rejection: SecretRejection): NlError {
  switch (rejection.kind) {
    case "too-many-secrets":
      return nlError(
        "refused",
        `the cluster has reached its limit of ${rejection.limit} secrets`,
        "remove a secret first: nl secret rm NAME",
      );
    case "unknown-secret": {
      const { name } = rejection;
      return nlError("not_found", `secret ${name} not found`, `nl secret set ${name} FILE`);
    }
    case "not-your-secret":
      return nlError(
        "forbidden",
        `secret ${rejection.name} belongs to another user`,
        "only its owner or an administrator can change it: nl secret ls",
      );
    case "secret-of-others":
      return nlError(
        "forbidden",
        `your jobs are not allowed to use secret ${rejection.name}`,
        "ask its owner to add you: nl secret set --users",
      );
    default:
      return unreachable(rejection);
  }
}

type MemberRejection = Extract<
  Rejection,
  {
    kind:
      | "leaving"
      | "not-leaving"
      | "still-working"
      | "not-a-server"
      | "name-taken"
      | "removed-node"
      | "too-many-tokens"
      | "bad-token";
  }
>;

function memberRejection(rejection: MemberRejection): NlError {
  switch (rejection.kind) {
    case "leaving":
      return nlError(
        "wrong_state",
        `node ${rejection.nodeId} is leaving the cluster, which cannot be undone`,
        "after it has left, it can join again under a new name: nl cluster join",
      );
    case "not-leaving":
      return nlError("wrong_state", `node ${rejection.nodeId} is not leaving`, "nl cluster leave");
    case "still-working":
      return nlError(
        "wrong_state",
        `jobs are still running on node ${rejection.nodeId}`,
        "wait for the drain to finish",
      );
    case "not-a-server":
      return nlError(
        "wrong_state",
        `node ${rejection.nodeId} is a worker, not a member of the Raft group`,
        "list the servers with nl cluster members",
      );
    case "name-taken":
      return nlError("refused", `node ${rejection.nodeId} already exists`, "choose another name");
    case "removed-node":
      return nlError(
        "refused",
        `${rejection.nodeId} was removed from this cluster, and its name cannot be reused`,
        "join again with a new name and an empty data directory: nl cluster join",
      );
    case "too-many-tokens":
      return nlError(
        "refused",
        `the cluster has reached its limit of ${rejection.limit} join tokens`,
        "a token is deleted one week after it expires",
      );
    case "bad-token":
      return nlError(
        "forbidden",
        TOKEN_TROUBLE[rejection.why],
        "create a new token: nl cluster join",
      );
    default:
      return unreachable(rejection);
  }
}

const TOKEN_TROUBLE = {
  unknown: "unknown join token",
  // A wrong secret looks like an unknown token, so that guessing reveals nothing.
  "wrong-secret": "unknown join token",
  expired: "this join token has expired",
  "used-up": "this join token has already been used",
  revoked: "this join token was revoked",
} as const;

function alreadyFinished(over: {
  readonly jobId: JobId;
  readonly state: string;
  readonly exitCode: number | null;
}): NlError {
  const code = over.exitCode === null ? "" : ` with exit code ${over.exitCode}`;
  return nlError(
    "already_over",
    `job ${over.jobId} is already ${over.state}${code}`,
    `nl inspect ${over.jobId}`,
  );
}
