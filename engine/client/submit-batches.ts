import type { SubmitOutcome } from "../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import { OLDEST_LEVEL } from "../model/feature-level.ts";
import { mayPass, outcomeError, withDoubt } from "./call-error.ts";
import type { Submission } from "./client.ts";
import { pause } from "./pause.ts";
import { levelOf, SUBMIT_JOBS, SUBMIT_NEWER, submissionBytes } from "./submission-bytes.ts";
import type { Traits, UnaryCalls } from "./unary-calls.ts";

/** Well below the server's 4 MiB limit for a batch. */
const BATCH_BYTES_MAX = 2 * 1024 * 1024;
const BATCH_JOBS_MAX = 10_000;
const JOB_FRAME_BYTES = 8;
/** Retry rounds for jobs that were rejected without effect or whose outcome is unknown. */
const ROUNDS_MAX = 10;
const ROUND_PAUSE_MILLIS = 200;

/** One submission and its position in the list of outcomes. */
type Slot = {
  readonly position: number;
  readonly jobId: string;
  readonly bytes: Uint8Array;
  /** The feature level that its spec needs. */
  readonly level: number;
  /** Set if an earlier try may have succeeded, even though the last one failed. */
  doubt: NlError | null;
};

/** Submits any number of jobs in as many calls as needed. Outcomes are in input order. */
export async function submitBatches(
  calls: UnaryCalls,
  submissions: readonly Submission[],
): Promise<Result<readonly SubmitOutcome[], NlError>> {
  const encoded = encodeAll(submissions);
  if (!encoded.ok) return encoded;
  const outcomes: SubmitOutcome[] = new Array(submissions.length);
  let open = encoded.value;
  for (let round = 0; open.length > 0 && round < ROUNDS_MAX; round++) {
    if (round > 0) await pause(ROUND_PAUSE_MILLIS, null);
    for (const batch of cut(open)) {
      const onDoubt = (doubt: NlError): void => {
        for (const slot of batch) slot.doubt = doubt;
      };
      const answer = await send(calls, batch, { onDoubt });
      if (!answer.ok) return giveUp(answer.error, { slots: encoded.value, batch, outcomes });
      batch.forEach((slot, i) => {
        outcomes[slot.position] = settle(slot, answer.value.outcomes[i] as SubmitOutcome);
      });
    }
    open = open.filter(({ position }) => isOpen(outcomes[position]));
  }
  return ok(outcomes);
}

function send(calls: UnaryCalls, batch: readonly Slot[], traits: Partial<Traits>) {
  const jobs = batch.map(({ bytes }) => bytes);
  const level = Math.max(...batch.map((slot) => slot.level));
  return level === OLDEST_LEVEL
    ? calls.call(SUBMIT_JOBS, jobs, traits)
    : calls.call(SUBMIT_NEWER, { jobs, level }, traits);
}

/** A job with an indefinite try stays indefinite until a try succeeds. */
function settle(slot: Slot, outcome: SubmitOutcome): SubmitOutcome {
  if (outcome.failure === undefined) return outcome;
  const error = outcomeError(outcome.failure);
  if (error.code === "indefinite") slot.doubt = error;
  return { ...outcome, failure: withDoubt(slot.doubt, error) };
}

/**
 * If the first call failed, fails as a whole. Otherwise returns the outcomes so far, and failures
 * for the rest.
 */
function giveUp(
  error: NlError,
  work: {
    readonly slots: readonly Slot[];
    /** The jobs in the failed call. */
    readonly batch: readonly Slot[];
    readonly outcomes: SubmitOutcome[];
  },
): Result<readonly SubmitOutcome[], NlError> {
  const { slots, batch, outcomes } = work;
  if (slots.every(({ position }) => outcomes[position] === undefined)) return err(error);
  const failed = new Set(batch);
  const notSent = { ...error, code: "unreachable" } as const;
  for (const slot of slots) {
    const { position, jobId } = slot;
    if (outcomes[position] !== undefined && !failed.has(slot)) continue;
    const failure = withDoubt(slot.doubt, failed.has(slot) ? error : notSent);
    outcomes[position] = { jobId, index: 0, existed: false, failure: { ...failure } };
  }
  return ok(outcomes);
}

function encodeAll(submissions: readonly Submission[]): Result<readonly Slot[], NlError> {
  const slots: Slot[] = [];
  for (const [position, submission] of submissions.entries()) {
    const bytes = submissionBytes(submission);
    if (!bytes.ok) return bytes;
    const { jobId } = submission;
    const level = levelOf(submission);
    slots.push({ position, jobId, bytes: bytes.value, level, doubt: null });
  }
  return ok(slots);
}

/** Whether a retry with the same id could succeed. */
const isOpen = (outcome: SubmitOutcome | undefined): boolean =>
  outcome?.failure !== undefined && mayPass(outcomeError(outcome.failure));

/**
 * Batches each feature level separately, so that a cluster whose level is held rejects only the
 * specs that it does not support.
 */
function cut(slots: readonly Slot[]): readonly (readonly Slot[])[] {
  const batches: Slot[][] = [];
  let batch: Slot[] = [];
  let freeBytes = 0;
  for (const slot of slots) {
    const bytes = slot.bytes.length + JOB_FRAME_BYTES;
    const isOther = batch[0] !== undefined && batch[0].level !== slot.level;
    if (isOther || bytes > freeBytes || batch.length >= BATCH_JOBS_MAX) {
      batch = [];
      batches.push(batch);
      freeBytes = BATCH_BYTES_MAX;
    }
    batch.push(slot);
    freeBytes -= bytes;
  }
  return batches;
}
