import { isOptionalPart } from "../../model/blobs/manifest.ts";
import { omissionNote } from "../../model/blobs/omitted-artifacts.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isArray } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { type OldApproval, oldApprovalBefore } from "../../state/lineage/approvals.ts";
import { lineageOf, memberOf } from "../../state/lineage/find-lineage.ts";
import { archivesOf } from "../../state/uploads/upload-list.ts";
import { rerunObstacle } from "../rerun-admission.ts";
import {
  type Availability,
  blobAvailability,
  filesAvailability,
  type Situation,
} from "./availability.ts";
import { type JobInput, jobInputs, type Producer } from "./job-inputs.ts";
import { type RemovedInput, removedInput } from "./removed-input.ts";

/** Why the inputs of a job cannot be fetched now. */
export type InputObstacle = {
  /**
   * `sealing`: it passes by itself. `unknown`: only a start can show whether a copy exists. `away`:
   * a node must return, or the files be recomputed. `lost`: no node will return with them.
   * `removed`: the job that had them has been deleted, or their approval is out of date.
   */
  readonly kind: "sealing" | "unknown" | "away" | "lost" | "removed";
  /** No node that is down has the data, so a rerun need not wait for one to return. */
  readonly isNotFound: boolean;
  /** For `explain`. */
  readonly words: string;
  /** For a job that fails because of it. */
  readonly failure: string;
  /** The attempts whose files a rerun could replace. */
  readonly recomputable: readonly Attempt[];
  /** Unfinished jobs that may replace them. */
  readonly reruns: readonly Job[];
};

type Problem = {
  readonly kind: InputObstacle["kind"];
  readonly availability: Availability;
  readonly name: string;
  /** Null for an upload. */
  readonly attempt: Attempt | null;
};

const WORST_FIRST = ["lost", "away", "unknown", "sealing"] as const;

/** The one rule for whether a job's inputs can be had. Null if they can. */
export function inputObstacle(situation: Situation, job: Job): InputObstacle | null {
  if (!job.spec.relates && !job.spec.hasUploads) return null;
  const { view } = situation;
  const approval = oldApprovalBefore(view, job);
  if (approval !== null) return approvalObstacle(approval);
  const inputs = jobInputs(view, job);
  const removed = removedInput(view, job, inputs);
  if (removed !== null) return removalObstacle(view, removed);
  const problems = problemsOf(situation, job, inputs);
  const worst = WORST_FIRST.flatMap((kind) => problems.find((one) => one.kind === kind) ?? [])[0];
  if (worst === undefined) return null;
  const recomputable = problems.flatMap(({ kind, availability, attempt }) => {
    // Recreating what was deleted on purpose, or would be omitted again, is the user's decision.
    const isUnexpected =
      kind !== "sealing" && availability.kind !== "trimmed" && availability.kind !== "incomplete";
    return isUnexpected && attempt && view.jobs.get(attempt.jobId)?.state === "completed"
      ? attempt
      : [];
  });
  const producers = new Set(problems.flatMap(({ attempt }) => producerOf(view, attempt) ?? []));
  const reruns = [...new Set([...producers].flatMap((run) => unfinishedRuns(view, run)))];
  const producer = worst.kind === "sealing" ? undefined : producerOf(view, worst.attempt);
  const rejection = producer === undefined ? null : rerunObstacle(view, producer);
  const words = wordsFor(view, worst, rejection);
  const isNotFound = worst.kind === "lost" || problems.every(isObjectNotFound);
  const failure = failureText(worst, rejection);
  return { kind: worst.kind, isNotFound, words, failure, recomputable, reruns };
}

function removalObstacle(view: ClusterView, { jobId, directory }: RemovedInput): InputObstacle {
  const name = directory === null ? `job ${jobId}` : `job ${jobId} (${directory})`;
  const words = `${name} has been deleted, with its files`;
  const array = memberOf(view, jobId).lineage.latest().full.job;
  const failure =
    array !== undefined && isArray(array)
      ? `${words}; run its elements again (nl rerun ${array.id}/INDEX), and then this job`
      : `${words}; submit it again, together with this job`;
  return { kind: "removed", isNotFound: false, words, failure, recomputable: [], reruns: [] };
}

/** A dependency ran again after the job was submitted. */
function approvalObstacle({ gate, becauseOf }: OldApproval): InputObstacle {
  const words =
    becauseOf === null
      ? `approvals up to ${gate} cannot be checked because the record of the flow has expired`
      : `${becauseOf} has changed since ${gate} was approved`;
  const remedy =
    becauseOf === null
      ? "submit the flow again"
      : "request a new approval with nl rerun FLOW --failed";
  const failure = `${words}; ${remedy}`;
  return { kind: "removed", isNotFound: false, words, failure, recomputable: [], reruns: [] };
}

function problemsOf(
  situation: Situation,
  job: Job,
  inputs: readonly JobInput[],
): readonly Problem[] {
  const { view } = situation;
  const problems: Problem[] = [];
  const note = (availability: Availability, name: string, attempt: Attempt | null): void => {
    const kind = problemKind(availability);
    if (kind !== null) problems.push({ kind, availability, name, attempt });
  };
  for (const id of archivesOf(view, specOf(job.spec).upload)) {
    const archive = view.records(BLOB).get(id);
    if (archive !== undefined) note(blobAvailability(situation, archive), "its upload", null);
  }
  for (const input of inputs) {
    for (const part of input.parts) {
      note(
        partAvailability(situation, input, part),
        `the files of ${part.directory}`,
        part.attempt,
      );
    }
  }
  return problems;
}

/** Optional files count as none unless they can be read now, or are just being stored. */
export function partAvailability(
  situation: Situation,
  input: JobInput,
  part: Producer,
): Availability {
  const { attempt, isCompleted } = part;
  const isOptional = isOptionalPart(input, part);
  if (attempt === null) return { kind: "none" };
  // A restore has made the job run again, and only a completed run replaces its files.
  if (!isOptional && !isCompleted) return { kind: "lost" };
  const note = isOptional ? null : omissionNote(attempt.detail);
  if (note !== null) return { kind: "incomplete", note };
  const availability = filesAvailability(situation, attempt);
  const isUsable = (problemKind(availability) ?? "sealing") === "sealing";
  return isOptional && !isUsable ? { kind: "none" } : availability;
}

function problemKind(availability: Availability): Problem["kind"] | null {
  switch (availability.kind) {
    case "none":
    case "stored":
      return null;
    case "unrecorded":
      return availability.isNodeUp ? null : "unknown";
    case "trimmed":
    case "incomplete":
      return "lost";
    default:
      return availability.kind;
  }
}

/** The job that is run again to recreate an attempt's files: for an element, its array. */
function producerOf(view: ClusterView, attempt: Attempt | null): Job | undefined {
  const job = attempt === null ? undefined : view.jobs.get(attempt.jobId);
  return job?.links?.array ? view.jobs.get(job.links.array) : job;
}

const unfinishedRuns = (view: ClusterView, { id }: Job): readonly Job[] =>
  lineageOf(view, id).unfinished.flatMap(({ job }) => job ?? []);

function wordsFor(view: ClusterView, problem: Problem, rejection: string | null): string {
  const { kind, name, attempt } = problem;
  if (kind === "sealing") return `waits for node ${attempt?.nodeId} to store ${name}`;
  const producer = producerOf(view, attempt);
  const [rerun] = producer === undefined ? [] : unfinishedRuns(view, producer);
  if (rerun !== undefined) return `waits for ${rerun.id} to recompute ${name}`;
  if (kind === "lost") return `cannot get ${name}: ${causeOf(problem)}`;
  const waits = isObjectNotFound(problem)
    ? `waits for ${name} to be found in object storage`
    : `waits for node ${nodesOf(problem)}, which has ${name}`;
  return rejection === null ? waits : `${waits}: it cannot be rerun because ${rejection}`;
}

function failureText(problem: Problem, rejection: string | null): string {
  const { name, attempt, availability } = problem;
  if (availability.kind === "incomplete") {
    const remedy = "change that job's artifacts or use a volume, and submit both jobs again";
    return `${name} are incomplete (${availability.note}); ${remedy}`;
  }
  const remedy =
    attempt === null
      ? "upload it again with nl run --upload DIR or nl apply -f FILE"
      : `recreate them with nl rerun ${attempt.jobId}`;
  const obstacle = rejection === null ? "" : `, which is not possible now because ${rejection}`;
  return `cannot read ${name}: ${causeOf(problem)}; ${remedy}${obstacle}`;
}

function causeOf(problem: Problem): string {
  if (problem.availability.kind === "trimmed") return "the data was deleted to free disk space";
  if (problem.availability.kind === "incomplete") return problem.availability.note;
  if (problem.kind === "lost") return "no node of the cluster has a copy";
  if (isObjectNotFound(problem)) return "the data is not found in object storage";
  return `node ${nodesOf(problem)} is not responding, and no other node has a copy`;
}

const isObjectNotFound = ({ availability }: Problem): boolean =>
  availability.kind === "away" && availability.isNotFound === true;

const nodesOf = ({ availability, attempt }: Problem): string =>
  availability.kind === "away" ? availability.holders.join(" or ") : (attempt?.nodeId ?? "");
