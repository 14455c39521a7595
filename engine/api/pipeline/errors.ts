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
    "a majority of the servers must be up and reach each other: nl status",
    RETRY_SOON_MILLIS,
  );

export const draining = (nodeId: string): NlError =>
  nlError("draining", `node ${nodeId} is stopping`, "ask another node", RETRY_SOON_MILLIS);

export const unknownJob = (id: string): NlError =>
  nlError("not_found", `there is no job ${id}`, "nl ps lists the jobs that are known");

/** As long as it is remembered. */
export const expiredJob = ({ id, removedAt, rule }: ExpiredJob): NlError =>
  nlError(
    "expired",
    `job ${id} expired on ${new Date(removedAt).toISOString().slice(0, 10)} by ${RULES[rule]}`,
    `nl wait ${id} still exits as it did`,
  );

const RULES: Readonly<Record<ExpiryRule, string>> = {
  age: "age (nl agent --keep-jobs)",
  room: "the limit on finished jobs",
  request: "nl rm",
};

export const unknownNode = (id: string): NlError =>
  nlError("not_found", `there is no node ${id}`, "nl node ls lists the nodes of this cluster");

export const overloaded = (): NlError =>
  nlError(
    "overloaded",
    "too many requests wait to enter the log",
    "nothing was done; try again a little later",
    RETRY_SOON_MILLIS,
  );

/** Why something is not in the log. Low on disk: it had no effect. */
export type Unproposed =
  | ProposeFailure
  | { readonly kind: "low-disk"; readonly shortage: string }
  /** By a check of the API, before it was proposed. */
  | { readonly kind: "rejected"; readonly error: NlError };

const RETRY_WHEN_ROOM_MILLIS = 5_000;

/** What a failed proposal means to the one who asked. `subject` says what may still happen. */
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
        "nothing was done; make room there, then try again",
        RETRY_WHEN_ROOM_MILLIS,
      );
    case "rejected":
      return failure.error;
    case "too-large":
      return nlError("too_large", `${subject} does not fit into one log entry`, "make it smaller");
    case "indefinite":
      return indefinite(subject);
    case "stopped":
      return nlError("unreachable", "this node has stopped working on its log", "ask another node");
    default:
      return unreachable(failure);
  }
}

export const indefinite = (subject: string): NlError =>
  nlError(
    "indefinite",
    `${subject} was not confirmed in time: it may still happen`,
    "ask for it by id, or repeat it with the same id: that is safe",
    RETRY_SOON_MILLIS,
  );

/** What the state machine's refusal means to the one who asked. */
export function rejectionError(rejection: Rejection): NlError {
  switch (rejection.kind) {
    case "id-taken":
    case "job-conflict":
    case "unknown-job":
    case "already-over":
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
        `node ${rejection.nodeId} does not show the data directory it was known by`,
        "a wiped node joins again under a new id",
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
        `the cluster runs at feature level ${rejection.featureLevel}`,
        "bring this node to the version of the cluster",
      );
    default:
      return scheduleRejection(rejection);
  }
}

/** The same whether or not somebody else has uploaded it. */
export const notYourUpload = (hash: string): NlError =>
  nlError(
    "forbidden",
    `upload: you have not uploaded ${hash}, or it has expired`,
    "send it yourself first: --upload DIR, or POST its tar to /v1/uploads/HASH",
  );

type JobRejection = Extract<
  Rejection,
  {
    kind:
      | "id-taken"
      | "job-conflict"
      | "unknown-job"
      | "already-over"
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
        `job ${rejection.jobId} exists with another spec`,
        "submit the other work under an id of its own",
      );
    case "unknown-job":
      return unknownJob(rejection.jobId);
    case "already-over":
      return alreadyFinished(rejection);
    case "not-waiting":
      return nlError(
        "wrong_state",
        `job ${rejection.jobId} is ${rejection.state}: only what waits can be held and released`,
        `${isJobFinished(rejection) ? "nl rerun" : "nl cancel"} ${rejection.jobId}`,
      );
    case "key-taken":
      return nlError(
        "wrong_state",
        `job ${rejection.jobId} has the concurrency key ${rejection.key}`,
        `nl wait ${rejection.jobId}; with overlap: queue this one waits for its turn`,
      );
    case "not-over":
      return nlError(
        "wrong_state",
        `job ${rejection.jobId} is ${rejection.state}: only what is over can be removed`,
        `nl cancel ${rejection.jobId}`,
      );
    case "still-needed":
      return nlError(
        "wrong_state",
        `job ${rejection.by} gets the files of job ${rejection.jobId}, and is not over`,
        `nl wait ${rejection.by}, or nl cancel ${rejection.by}`,
      );
    default:
      return unreachable(rejection);
  }
}

const jobsLeft = (count: number): string =>
  count === 1 ? "1 job that is not over" : `${count} jobs that are not over`;

type CapacityRejection = Extract<
  Rejection,
  { kind: "queue-full" | "over-quota" | "too-many-quotas" }
>;

function capacityRejection(rejection: CapacityRejection): NlError {
  switch (rejection.kind) {
    case "queue-full":
      return nlError(
        "overloaded",
        `the queue holds its limit of ${rejection.limit} jobs`,
        "wait until some have run: those that ended first make room",
        1_000,
      );
    case "over-quota":
      return nlError(
        "overloaded",
        `${rejection.principal.replace(/^user\//, "")} has ${jobsLeft(rejection.limit)}, which is the quota`,
        "wait until some have ended; an operator changes it: nl quota set",
        1_000,
      );
    case "too-many-quotas":
      return nlError(
        "refused",
        `the cluster keeps its limit of ${rejection.limit} quotas`,
        "nl quota rm USER makes room; * stands for everybody",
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
        `the cluster keeps its limit of ${rejection.limit} secrets`,
        "nl secret rm NAME makes room",
      );
    case "unknown-secret": {
      const { name } = rejection;
      return nlError("not_found", `there is no secret ${name}`, `nl secret set ${name} FILE`);
    }
    case "not-your-secret":
      return nlError(
        "forbidden",
        `secret ${rejection.name} was set by somebody else`,
        "they, or an administrator, may change it: nl secret ls",
      );
    case "secret-of-others":
      return nlError(
        "forbidden",
        `your jobs may not have secret ${rejection.name}`,
        "whoever sets it names its users: nl secret set --users",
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
        `node ${rejection.nodeId} is leaving the cluster, and that is not taken back`,
        "afterwards it can join again under a new name: nl cluster join",
      );
    case "not-leaving":
      return nlError("wrong_state", `node ${rejection.nodeId} is not leaving`, "nl cluster leave");
    case "still-working":
      return nlError("wrong_state", `work still runs on node ${rejection.nodeId}`, "let it drain");
    case "not-a-server":
      return nlError(
        "wrong_state",
        `node ${rejection.nodeId} is only a worker: it has no seat in the Raft group`,
        "nl cluster members lists the servers",
      );
    case "name-taken":
      return nlError(
        "refused",
        `there is a node ${rejection.nodeId} already`,
        "choose another name",
      );
    case "removed-node":
      return nlError(
        "refused",
        `${rejection.nodeId} was removed from this cluster, and its name does not come back`,
        "join again under a new name, in an empty directory: nl cluster join",
      );
    case "too-many-tokens":
      return nlError(
        "refused",
        `${rejection.limit} join tokens are remembered already`,
        "they are forgotten a week after they expire",
      );
    case "bad-token":
      return nlError("forbidden", TOKEN_TROUBLE[rejection.why], "a new one: nl cluster join");
    default:
      return unreachable(rejection);
  }
}

const TOKEN_TROUBLE = {
  unknown: "this cluster knows no such join token",
  // A wrong secret looks like an unknown token to who guesses.
  "wrong-secret": "this cluster knows no such join token",
  expired: "this join token has expired",
  "used-up": "this join token has been used already",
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
