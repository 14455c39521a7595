import { type ClientDuplexStream, Metadata, type ServiceError } from "@grpc/grpc-js";
import type { SubmitOutcome, SubmitStreamResponse } from "../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import { OLDEST_LEVEL } from "../model/feature-level.ts";
import { callError, mayPass, outcomeError, unreachable, withDoubt } from "./call-error.ts";
import type { Submission } from "./client.ts";
import type { LevelCheck } from "./level-check.ts";
import type { NodePool } from "./node-pool.ts";
import { pause, roundPause } from "./pause.ts";
import { levelOf, SUBMIT_STREAM, submissionBytes } from "./submission-bytes.ts";
import { FULL_MILLIS_MAX } from "./unary-calls.ts";

/** Maximum submissions that the client holds. Further ones are rejected immediately. */
const HELD_MAX = 100_000;
/** Limits of one message, which must stay below the server's 256 KiB. */
const MESSAGE_JOBS_MAX = 256;
const MESSAGE_BYTES_MAX = 96 * 1024;
/** Maximum jobs in flight. */
const IN_FLIGHT_MAX = 8_192;
/** Timeout for one submission, across all nodes. */
const GIVE_UP_MILLIS = 60_000;
/** Minimum delay before a rejected submission is retried. */
const REJECTED_MILLIS_MIN = 50;

type Held = {
  readonly bytes: Uint8Array;
  readonly heldAt: number;
  /** Set if an earlier try may have succeeded without a response. */
  doubt: NlError | null;
  readonly answer: (result: Result<SubmitOutcome, NlError>) => void;
};

type Stream = ClientDuplexStream<
  Parameters<typeof SUBMIT_STREAM.requestSerialize>[0],
  SubmitStreamResponse
>;

/**
 * Pipelines submissions over one stream. Those made in the same event-loop turn share a message. If
 * the stream breaks, unacknowledged submissions are resent to another node, which is safe because
 * submitting is idempotent by job id.
 */
export class SubmitStream {
  readonly #pool: NodePool;
  readonly #levels: LevelCheck;
  #queue: Held[] = [];
  readonly #sent = new Map<number, readonly Held[]>();
  #stream: Stream | null = null;
  #isConnecting = false;
  #isTurnDue = false;
  #isBlocked = false;
  /** Sending pauses while the cluster is overloaded or unreachable. */
  #isResting = false;
  #isClosed = false;
  #inFlight = 0;
  #sequence = 0;
  #failures = 0;

  constructor(pool: NodePool, levels: LevelCheck) {
    this.#levels = levels;
    this.#pool = pool;
  }

  /** Resolves with the job's outcome, including a rejection, within 60 s. */
  submit(submission: Submission): Promise<Result<SubmitOutcome, NlError>> {
    if (this.#isClosed) return Promise.resolve(err(closed()));
    if (this.#queue.length + this.#inFlight >= HELD_MAX) return Promise.resolve(err(tooMany()));
    if (levelOf(submission) > OLDEST_LEVEL) return Promise.resolve(err(newerField()));
    const encoded = submissionBytes(submission);
    if (!encoded.ok) return Promise.resolve(encoded);
    const bytes = encoded.value;
    return new Promise((resolve) => {
      this.#queue.push({ bytes, heldAt: performance.now(), doubt: null, answer: resolve });
      this.#wake();
    });
  }

  /** Fails all pending submissions, so await them first. */
  close(): void {
    this.#isClosed = true;
    this.#stream?.cancel();
    this.#stream = null;
    for (const held of [...this.#takeSent(), ...this.#queue]) {
      held.answer(err(withDoubt(held.doubt, closed())));
    }
    this.#queue = [];
  }

  /** Takes the submissions in flight, which may have taken effect. */
  #takeSent(): readonly Held[] {
    const sent = [...this.#sent.values()].flat();
    this.#sent.clear();
    this.#inFlight = 0;
    for (const held of sent) held.doubt ??= interrupted();
    return sent;
  }

  #wake(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    setImmediate(() => {
      this.#isTurnDue = false;
      this.#turn();
    });
  }

  #turn(): void {
    if (this.#isClosed || this.#isResting || this.#queue.length === 0) return;
    const stream = this.#stream;
    if (stream === null) {
      if (!this.#isConnecting) void this.#connect();
      return;
    }
    let at = 0;
    while (at < this.#queue.length && this.#inFlight < IN_FLIGHT_MAX && !this.#isBlocked) {
      const batch = takeMessage(this.#queue, at);
      at += batch.length;
      this.#sequence += 1;
      this.#sent.set(this.#sequence, batch);
      this.#inFlight += batch.length;
      const jobs = batch.map((held) => held.bytes);
      this.#isBlocked = !stream.write({ sequence: this.#sequence, jobs });
    }
    this.#queue = this.#queue.slice(at);
  }

  async #connect(): Promise<void> {
    this.#isConnecting = true;
    const tooOld = await this.#levels.require(OLDEST_LEVEL);
    const address = this.#pool.current;
    const channel = await this.#pool.connected(address);
    this.#isConnecting = false;
    if (this.#isClosed) return;
    if (tooOld !== null) return this.#onBroken(address, tooOld);
    if (channel === undefined) return this.#onBroken(address, unreachable([address], ""));
    const { path, requestSerialize, responseDeserialize } = SUBMIT_STREAM;
    const stream: Stream = channel.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      new Metadata(),
    );
    this.#stream = stream;
    this.#isBlocked = false;
    stream.on("data", (response: SubmitStreamResponse) => this.#onAnswers(response));
    stream.on("drain", () => {
      this.#isBlocked = false;
      this.#wake();
    });
    const end = (error: NlError): void => {
      if (this.#stream !== stream) return;
      this.#stream = null;
      this.#onBroken(address, error);
    };
    stream.on("error", (failure: ServiceError) => end(callError(failure, address).error));
    stream.on("end", () => end(unreachable([address], "the node closed the stream")));
    this.#turn();
  }

  #onAnswers(response: SubmitStreamResponse): void {
    this.#onAnswer(response);
    for (const one of response.more) this.#onAnswer(one);
    this.#failures = 0;
    if (this.#queue.length > 0) this.#wake();
  }

  #onAnswer({ sequence, outcomes }: SubmitStreamResponse): void {
    const batch = this.#sent.get(sequence);
    if (batch === undefined) return;
    this.#sent.delete(sequence);
    this.#inFlight -= batch.length;
    batch.forEach((held, i) => {
      this.#settle(held, outcomes[i]);
    });
  }

  /** Retries with the same id after an error that had no effect or an unknown one. */
  #settle(held: Held, outcome: SubmitOutcome | undefined): void {
    const failure = outcome?.failure;
    const error = failure === undefined ? null : outcomeError(failure);
    const heldMillis = performance.now() - held.heldAt;
    const isLate = heldMillis >= GIVE_UP_MILLIS;
    // A leader with a full disk transfers its leadership.
    const isFull = error?.code === "low_disk" && heldMillis < FULL_MILLIS_MAX;
    if (error?.code === "indefinite") held.doubt = error;
    if (outcome === undefined) held.answer(err(interrupted()));
    else if (error === null) held.answer(ok(outcome));
    else if (isFull || (!isLate && mayPass(error))) this.#repeat(held, error);
    else held.answer(ok({ ...outcome, failure: withDoubt(held.doubt, error) }));
  }

  /**
   * Backs off, because an immediate retry would be rejected again and could add a log entry to a
   * full cluster.
   */
  #repeat(held: Held, error: NlError): void {
    this.#queue.push(held);
    if (error.code === "indefinite") return;
    // Ignore the delay of a low-disk error: a new leader is elected before space is freed.
    const advisedMillis = error.code === "low_disk" ? 0 : error.retryAfterMillis;
    const advised = Math.max(advisedMillis, REJECTED_MILLIS_MIN);
    this.#rest(advised * (0.5 + Math.random()));
  }

  #rest(millis: number): void {
    if (this.#isResting) return;
    this.#isResting = true;
    void pause(millis, null).then(() => {
      this.#isResting = false;
      this.#wake();
    });
  }

  /** Queues the unacknowledged submissions for the next stream. */
  #onBroken(address: string, error: NlError): void {
    this.#pool.moveOn(address);
    const unanswered = this.#takeSent();
    const now = performance.now();
    const isHopeless = !mayPass(error) || this.#neverConnected() || this.#pool.isClosed;
    const all = [...unanswered, ...this.#queue];
    this.#queue = all.filter((held) => !isHopeless && now - held.heldAt < GIVE_UP_MILLIS);
    const kept = new Set(this.#queue);
    for (const held of all) if (!kept.has(held)) held.answer(err(withDoubt(held.doubt, error)));
    this.#failures += 1;
    const round = Math.floor(this.#failures / this.#pool.addresses.length);
    this.#rest(round === 0 ? 0 : roundPause(round));
  }

  #neverConnected(): boolean {
    return !this.#pool.hasConnected && this.#failures + 1 >= this.#pool.addresses.length;
  }
}

function takeMessage(queue: readonly Held[], from: number): readonly Held[] {
  let to = from;
  let bytes = 0;
  for (let held = queue[to]; held !== undefined; held = queue[to]) {
    const isFull = bytes + held.bytes.length > MESSAGE_BYTES_MAX || to - from >= MESSAGE_JOBS_MAX;
    if (isFull && to > from) break;
    bytes += held.bytes.length;
    to += 1;
  }
  return queue.slice(from, to);
}

const interrupted = (): NlError =>
  nlError(
    "indefinite",
    "the stream ended before the response arrived: it may still take effect",
    "look it up by id, or retry with the same id, which is safe",
  );

const closed = (): NlError => nlError("unreachable", "the client is closed", "create a new client");

/** A server of the previous release would silently drop the newer fields. */
const newerField = (): NlError =>
  nlError(
    "invalid_spec",
    "a submit stream does not support specs with newer fields",
    "use submitJobs instead",
  );

const tooMany = (): NlError =>
  nlError(
    "overloaded",
    `${HELD_MAX} submissions are already pending`,
    "await some of them first",
    50,
  );
