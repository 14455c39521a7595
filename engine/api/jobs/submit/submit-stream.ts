import {
  JobsService,
  type SubmitOutcome,
  type SubmitStreamResponse,
} from "../../../../proto/gen/nl/v1/jobs.ts";
import type { Result } from "../../../lib/result.ts";
import type { NlError } from "../../../model/error-code.ts";
import type { Applied } from "../../../replica/replica.ts";
import type { SubmittedJob } from "../../../state/command.ts";
import { auditDenial, reauthorize } from "../../pipeline/admit-caller.ts";
import { callAtLeader } from "../../pipeline/at-leader.ts";
import type { Caller } from "../../pipeline/caller.ts";
import type { ApiContext } from "../../pipeline/context.ts";
import type { Unproposed } from "../../pipeline/errors.ts";
import type { Method } from "../../pipeline/method.ts";
import { LEADER_POLL_MILLIS, LEADER_WAIT_MILLIS } from "../../pipeline/read.ts";
import { type EncodedSubmission, type readStreamRequest, writeSubmissions } from "./submission.ts";
import {
  admitJob,
  ENTRY_JOBS_MAX,
  ENTRY_SPEC_BYTES_MAX,
  outcomeMessage,
  rejectedOutcome,
  submitEntry,
  submittedBytes,
} from "./submit-job.ts";

/** The other end of a submit stream. */
export interface SubmitChannel {
  /** Stops reading requests. Nothing is rejected; the client waits. */
  pause(): void;
  resume(): void;
  /**
   * False if the client is slow to read responses; `SubmitPipe.drained` signals that it caught up.
   */
  send(response: SubmitStreamResponse): boolean;
  /** Everything has been answered. */
  end(): void;
}

/** Jobs taken from a stream and not yet in an entry; above it the stream is paused. */
const QUEUED_JOBS_MAX = 4_096;
const QUEUED_BYTES_MAX = 2 * 1024 * 1024;
/** Maximum entries in flight per stream. While the limit is reached, the next entries grow. */
const ENTRIES_IN_FLIGHT_MAX = 4;
/** After this an answer is `indefinite` or `no_leader`, whatever the cluster does. */
const ENTRY_MILLIS_MAX = 30_000;

/** One request of the stream, until each of its jobs has an outcome. */
type PendingRequest = {
  readonly sequence: number;
  readonly outcomes: SubmitOutcome[];
  missing: number;
};

type StreamRequest = ReturnType<typeof readStreamRequest>;

type Slot = {
  readonly request: PendingRequest;
  readonly position: number;
  readonly job: SubmittedJob;
};

/**
 * Pipelined submission. The requests of one event-loop turn become one log entry, and its
 * responses one frame. When the log is overloaded, the stream is paused rather than rejected.
 */
export class SubmitPipe {
  readonly #context: ApiContext;
  readonly #caller: Caller;
  readonly #submitJobs: Method;
  readonly #channel: SubmitChannel;
  readonly #onEnd: () => void;
  readonly #answers: SubmitStreamResponse[] = [];
  #queue: Slot[] = [];
  #queuedBytes = 0;
  #entriesInFlight = 0;
  #unanswered = 0;
  #isTurnDue = false;
  #isPaused = false;
  #isBlocked = false;
  #isEnding = false;
  #isStopped = false;

  constructor(options: {
    readonly context: ApiContext;
    readonly caller: Caller;
    readonly submitJobs: Method;
    readonly channel: SubmitChannel;
    /** Called once, when either side ends the stream. */
    readonly onEnd: () => void;
  }) {
    this.#context = options.context;
    this.#caller = options.caller;
    this.#submitJobs = options.submitJobs;
    this.#channel = options.channel;
    this.#onEnd = options.onEnd;
  }

  receive(request: StreamRequest): void {
    const missing = request.jobs.length;
    const pending = { sequence: request.sequence, outcomes: new Array(missing), missing };
    this.#unanswered += 1;
    for (let position = 0; position < missing; position++) {
      this.#enqueue(pending, position, request.jobs[position] as EncodedSubmission);
    }
    if (missing === 0) this.#answer(pending);
    this.#wake();
    this.#throttle();
  }

  /** No more requests; the channel ends once everything is answered. */
  end(): void {
    this.#isEnding = true;
    this.#wake();
  }

  /** The client has resumed reading responses. */
  drained(): void {
    this.#isBlocked = false;
    this.#throttle();
  }

  /** The client disconnected. Entries already in the log remain; no new ones are proposed. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#queue = [];
    this.#onEnd();
  }

  #enqueue(pending: PendingRequest, position: number, request: EncodedSubmission): void {
    const admitted = admitJob(this.#context, request);
    if (!admitted.ok) {
      this.#settle(pending, position, rejectedOutcome(request.jobId, admitted.error));
      return;
    }
    this.#queue.push({ request: pending, position, job: admitted.value });
    this.#queuedBytes += submittedBytes(admitted.value);
  }

  #wake(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.#context.platform.timers.soon(() => {
      this.#isTurnDue = false;
      this.#turn();
    });
  }

  #turn(): void {
    if (this.#isStopped) return;
    while (this.#queue.length > 0 && this.#entriesInFlight < ENTRIES_IN_FLIGHT_MAX) {
      this.#begin(this.#takeEntry());
    }
    this.#flushAnswers();
    this.#throttle();
    if (this.#isEnding && this.#unanswered === 0) {
      this.stop();
      this.#channel.end();
    }
  }

  #takeEntry(): readonly Slot[] {
    let count = 0;
    let bytes = 0;
    for (const slot of this.#queue) {
      const size = submittedBytes(slot.job);
      if (count > 0 && (bytes + size > ENTRY_SPEC_BYTES_MAX || count >= ENTRY_JOBS_MAX)) break;
      bytes += size;
      count += 1;
    }
    const entry = this.#queue.slice(0, count);
    this.#queue = this.#queue.slice(count);
    this.#queuedBytes -= bytes;
    return entry;
  }

  #begin(entry: readonly Slot[]): void {
    this.#entriesInFlight += 1;
    submitWhereverLeaderIs(this.#context, this.#caller, { entry, method: this.#submitJobs }).then(
      (outcomes) => {
        this.#entriesInFlight -= 1;
        entry.forEach((slot, i) => {
          this.#settle(slot.request, slot.position, outcomes[i] as SubmitOutcome);
        });
        this.#wake();
      },
      (bug: unknown) => this.#context.onBug(bug),
    );
  }

  #settle(pending: PendingRequest, position: number, outcome: SubmitOutcome): void {
    pending.outcomes[position] = outcome;
    pending.missing -= 1;
    if (pending.missing === 0) this.#answer(pending);
  }

  #answer(pending: PendingRequest): void {
    this.#unanswered -= 1;
    this.#answers.push({ sequence: pending.sequence, outcomes: pending.outcomes, more: [] });
  }

  #flushAnswers(): void {
    const [first, ...more] = this.#answers;
    if (first === undefined) return;
    this.#answers.length = 0;
    if (!this.#channel.send({ ...first, more })) this.#isBlocked = true;
  }

  #throttle(): void {
    const isFull = this.#queue.length >= QUEUED_JOBS_MAX || this.#queuedBytes >= QUEUED_BYTES_MAX;
    const isLow =
      this.#queue.length < QUEUED_JOBS_MAX / 2 && this.#queuedBytes < QUEUED_BYTES_MAX / 2;
    if (!this.#isPaused && (isFull || this.#isBlocked)) {
      this.#isPaused = true;
      this.#channel.pause();
    } else if (this.#isPaused && isLow && !this.#isBlocked) {
      this.#isPaused = false;
      this.#channel.resume();
    }
  }
}

/** Outcomes in the order of the entry, here or from the leader. */
async function submitWhereverLeaderIs(
  context: ApiContext,
  stream: Caller,
  submission: { readonly entry: readonly Slot[]; readonly method: Method },
): Promise<readonly SubmitOutcome[]> {
  const { entry, method } = submission;
  const { clock } = context.platform;
  const authorized = reauthorize(context, stream, JobsService.submitStream.path);
  if (!authorized.ok) {
    auditDenial(context, stream, {
      path: JobsService.submitStream.path,
      rejection: authorized.error,
    });
    return entry.map((slot) => rejectedOutcome(slot.job.jobId, authorized.error));
  }
  const caller = {
    ...authorized.value,
    deadlineMillis: clock.monotonicMillis() + ENTRY_MILLIS_MAX,
  };
  const giveUpAt = clock.monotonicMillis() + LEADER_WAIT_MILLIS;
  for (;;) {
    const { version } = context.leadership;
    if (!context.leadership.leads) {
      const request = writeSubmissions(entry.map((slot) => slot.job));
      const answer = await callAtLeader(context, method, { caller, request });
      if (await hasWaitedForCapacity(context, caller, answer)) continue;
      return outcomesOf(entry, answer);
    }
    const applied = await submitEntry(context, caller, entry);
    if (!hadNoLeader(applied) || clock.monotonicMillis() >= giveUpAt) {
      return entry.map((slot, i) => outcomeMessage(slot.job, applied, i));
    }
    await context.leadership.changed(version, LEADER_POLL_MILLIS);
  }
}

/** Waits for the delay that an overloaded leader advises. True if the entry should be resent. */
async function hasWaitedForCapacity(
  { platform, stopping }: ApiContext,
  { deadlineMillis }: Caller,
  answer: Result<Uint8Array, NlError>,
): Promise<boolean> {
  if (answer.ok || answer.error.code !== "overloaded" || stopping.aborted) return false;
  const { retryAfterMillis } = answer.error;
  if (platform.clock.monotonicMillis() + retryAfterMillis >= deadlineMillis) return false;
  await new Promise<void>((resolve) => platform.timers.after(retryAfterMillis, resolve));
  return true;
}

const hadNoLeader = (applied: Result<Applied, Unproposed>): boolean =>
  !applied.ok &&
  (applied.error.kind === "not-leader" ||
    applied.error.kind === "transferring" ||
    applied.error.kind === "dropped");

function outcomesOf(
  entry: readonly Slot[],
  answer: Result<Uint8Array, NlError>,
): readonly SubmitOutcome[] {
  if (!answer.ok) return entry.map((slot) => rejectedOutcome(slot.job.jobId, answer.error));
  return JobsService.submitJobs.responseDeserialize(Buffer.from(answer.value)).outcomes;
}
