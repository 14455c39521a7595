import { createInterface } from "node:readline";
import type { Client } from "@grpc/grpc-js";
import { JobsService, SubmitStreamResponse } from "../../../proto/gen/nl/v1/jobs.ts";
import { Http2Client } from "./http2-client.ts";
import type { LoadRequest, LoadResult } from "./load.ts";
import { checkMessage, createPayload, type Payload } from "./payload.ts";
import { asIs, openClient, type Target } from "./raw-client.ts";
import { percentile } from "./statistics.ts";

/** The load generator: a process of its own, one request and one result per line. */

/** `failure` is null on success. */
type Done = (failure: string | null) => void;
/** One operation of a closed loop: starts a call and reports its completion. */
type Operation = (done: Done) => void;
type Opened = { readonly operation: Operation; readonly jobs: number; readonly close: () => void };

/** Time for calls in flight to complete after the window. */
const DRAIN_MILLIS_MAX = 8_000;
/** Prevents a busy loop against a system that rejects every call. */
const PAUSE_AFTER_FAILURE_MILLIS = 1;
const CONNECT_MILLIS_MAX = 5_000;

const clients = new Map<string, Http2Client>();
const grpcClients = new Map<string, Client>();

export async function runLoadProgram(): Promise<void> {
  for await (const line of createInterface({ input: process.stdin })) {
    const result = await perform(JSON.parse(line) as LoadRequest);
    process.stdout.write(`${JSON.stringify(result)}\n`);
  }
  process.exit(0);
}

async function perform(request: LoadRequest): Promise<LoadResult> {
  const opened = await openOperation(request);
  const meter = new Meter(request);
  await closedLoop(opened.operation, request.load.inFlight, meter);
  opened.close();
  return meter.result(opened.jobs);
}

async function openOperation(request: LoadRequest): Promise<Opened> {
  const { target, load } = request;
  const payload = createPayload({ distinct: request.distinct });
  switch (load.kind) {
    case "call":
      return alone(await connectGrpcClient(target), load.path, payload);
    case "unary":
      return unary(await connectClient(target), load.path, payload);
    case "batch":
      return batch(await connectClient(target), load.jobs, payload);
    case "stream":
      return stream(await connectClient(target), payload);
  }
}

/** One connection per target for the whole process, opened before timing starts. */
async function connectClient(target: Target): Promise<Http2Client> {
  const client = clients.get(target.address) ?? (await Http2Client.open(target));
  clients.set(target.address, client);
  return client;
}

async function connectGrpcClient(target: Target): Promise<Client> {
  const client = grpcClients.get(target.address) ?? openClient(target);
  grpcClients.set(target.address, client);
  await new Promise<void>((resolve, reject) => {
    client.waitForReady(Date.now() + CONNECT_MILLIS_MAX, (error) =>
      error === undefined || error === null ? resolve() : reject(error),
    );
  });
  return client;
}

function alone(client: Client, path: string, payload: Payload): Opened {
  const operation: Operation = (done) => {
    client.makeUnaryRequest(path, asIs, asIs, payload.entry(), (error, answer) => {
      if (error !== null || answer === undefined) return done(error?.message ?? "no answer");
      checkMessage(answer);
      done(null);
    });
  };
  return { operation, jobs: 1, close: () => {} };
}

function unary(client: Http2Client, path: string, payload: Payload): Opened {
  const operation: Operation = (done) => {
    const call = client.begin(path, { onMessage: checkMessage, onEnd: done });
    call.send(payload.entry());
    call.end();
  };
  return { operation, jobs: 1, close: () => {} };
}

function batch(client: Http2Client, jobs: number, payload: Payload): Opened {
  const { path, responseDeserialize } = JobsService.submitJobs;
  const request = payload.batchOf(jobs);
  const operation: Operation = (done) => {
    let rejection: string | null = null;
    const onMessage = (answer: Buffer): void => {
      const { outcomes } = responseDeserialize(answer);
      rejection = outcomes.find(({ failure }) => failure !== undefined)?.failure?.message ?? null;
    };
    const call = client.begin(path, { onMessage, onEnd: (failure) => done(failure ?? rejection) });
    call.send(request());
    call.end();
  };
  return { operation, jobs, close: () => {} };
}

function stream(client: Http2Client, payload: Payload): Opened {
  const waiting = new Map<number, Done>();
  let sequence = 0;
  const settle = (answer: SubmitStreamResponse): void => {
    const done = waiting.get(answer.sequence);
    waiting.delete(answer.sequence);
    done?.(answer.outcomes[0]?.failure?.message ?? null);
  };
  const call = client.begin(JobsService.submitStream.path, {
    onMessage(bytes) {
      const answer = SubmitStreamResponse.decode(bytes);
      settle(answer);
      for (const further of answer.more) settle(further);
    },
    onEnd(failure) {
      for (const done of waiting.values()) done(failure ?? "the stream ended");
      waiting.clear();
    },
  });
  const operation: Operation = (done) => {
    sequence += 1;
    waiting.set(sequence, done);
    call.send(payload.streamed(sequence));
  };
  return { operation, jobs: 1, close: call.end };
}

/** Keeps `inFlight` operations going until the meter's window closes, then waits for the rest. */
function closedLoop(operation: Operation, inFlight: number, meter: Meter): Promise<void> {
  return new Promise((resolve) => {
    let running = inFlight;
    const giveUp = setTimeout(resolve, meter.remainingMillis() + DRAIN_MILLIS_MAX);
    const leave = (): void => {
      running -= 1;
      if (running > 0) return;
      clearTimeout(giveUp);
      resolve();
    };
    const next = (): void => {
      const from = performance.now();
      operation((failure) => {
        meter.record(from, failure);
        if (meter.isFinished()) leave();
        else if (failure === null) next();
        else setTimeout(next, PAUSE_AFTER_FAILURE_MILLIS);
      });
    };
    for (let i = 0; i < inFlight; i++) next();
  });
}

/** Counts the responses within the window that follows the warm-up. */
class Meter {
  readonly #from: number;
  readonly #until: number;
  readonly #latencies: number[] = [];
  #failed = 0;
  #firstFailure = "";

  constructor({ warmUpMillis, measureMillis }: LoadRequest) {
    this.#from = performance.now() + warmUpMillis;
    this.#until = this.#from + measureMillis;
  }

  record(startedAt: number, failure: string | null): void {
    const now = performance.now();
    if (failure !== null) {
      this.#failed += 1;
      if (this.#firstFailure === "") this.#firstFailure = failure;
    } else if (now >= this.#from && now < this.#until) {
      this.#latencies.push(now - startedAt);
    }
  }

  isFinished(): boolean {
    return performance.now() >= this.#until;
  }

  remainingMillis(): number {
    return this.#until - performance.now();
  }

  result(jobsPerOperation: number): LoadResult {
    const sorted = Float64Array.from(this.#latencies).sort();
    const seconds = (this.#until - this.#from) / 1000;
    return {
      perSecond: (sorted.length * jobsPerOperation) / seconds,
      p50Millis: percentile(sorted, 0.5),
      p99Millis: percentile(sorted, 0.99),
      failed: this.#failed,
      firstFailure: this.#firstFailure,
    };
  }
}
