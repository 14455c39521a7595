import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { traceIdOf } from "../../model/jobs/trace-ids.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Logger } from "../../platform/logger.ts";
import type { Random } from "../../platform/random.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { resolveJob } from "../jobs/resolve-job.ts";
import type { Api } from "./api.ts";
import {
  type AnonymousDenial,
  authorOf,
  type Caller,
  NOBODY_NAME,
  operationName,
} from "./caller.ts";

type Options = {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly random: Random;
  /** Null on a worker node. */
  readonly replica: { readonly view: ClusterView } | null;
};

/** Encoded for a unary call, decoded for a stream. */
type CallRequest = Buffer | { readonly jobId: string } | null;
type Finish = (error: NlError | null) => void;

/** A larger request is not decoded a second time to find its job. */
const DECODED_BYTES_MAX = 256 * 1024;
const TRACE_ID_DIGITS = 32;

const DECODERS: ReadonlyMap<string, (bytes: Buffer) => object> = new Map(
  [...Object.values(JobsService), ...Object.values(FlowsService)].map((rpc) => [
    rpc.path,
    rpc.requestDeserialize,
  ]),
);

/**
 * Logs each call at the level `debug`, without its content. The trace id is the one that the caller
 * sent, or else that of the job that the call names, or else a new one.
 */
export class CallLog {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  /** A call that reads a stream is logged when it ends; a watch or a submit stream when it opens. */
  wrap(api: Api): Api {
    return {
      ...api,
      call: (path, caller, request) =>
        this.#unary(this.#begin(path, caller, request), api.call(path, caller, request)),
      forwarded: (caller, request) =>
        this.#unary(this.#begin(ForwardService.call.path, caller), api.forwarded(caller, request)),
      reject: async (caller, path) => {
        const finish = this.#begin(path, caller);
        const rejection = await api.reject(caller, path);
        if (rejection !== null) finish?.(rejection);
        return rejection;
      },
      readOutput: this.#reading(JobsService.readOutput.path, api.readOutput),
      readArtifacts: this.#reading(JobsService.readArtifacts.path, api.readArtifacts),
      readLocalOutput: this.#reading(WorkerService.readLocalOutput.path, api.readLocalOutput),
      readLocalArtifacts: this.#reading(
        WorkerService.readLocalArtifacts.path,
        api.readLocalArtifacts,
      ),
      saveBackup: this.#reading(ClusterService.saveBackup.path, api.saveBackup),
      saveSnapshot: (caller, request) =>
        this.#reading(ClusterService.saveSnapshot.path, (reader: typeof caller) =>
          api.saveSnapshot(reader, request),
        )(caller),
      watch: (caller, request, sink) =>
        this.#unary(
          this.#begin(WatchService.watch.path, caller, request),
          api.watch(caller, request, sink),
        ),
      submitStream: (caller, channel) => {
        const opened = api.submitStream(caller, channel);
        this.#begin(JobsService.submitStream.path, caller)?.(opened.ok ? null : opened.error);
        return opened;
      },
    };
  }

  onAnonymousDenial({ path, code, traceId }: AnonymousDenial): void {
    if (!this.#isEnabled) return;
    const fields = { method: operationName(path), by: NOBODY_NAME, code };
    this.#options.logger.log("debug", "call", {
      ...fields,
      traceId: traceId ?? this.#newTraceId(),
    });
  }

  get #isEnabled(): boolean {
    return this.#options.logger.isEnabled?.("debug") ?? false;
  }

  /** Null if the call is not to be logged. */
  #begin(path: string, caller: Caller, request: CallRequest = null): Finish | null {
    if (!this.#isEnabled) return null;
    const { logger, clock, replica } = this.#options;
    const beganMillis = clock.monotonicMillis();
    return (error) => {
      const found = replica && resolveJob(replica.view, namedJob(path, request));
      const job = found?.ok ? found.value : null;
      const jobTraceId = job && traceIdOf(job.id, specOf(job.spec).env);
      logger.log("debug", "call", {
        method: operationName(path),
        by: authorOf(caller.principal),
        code: error?.code ?? "ok",
        millis: Math.round(clock.monotonicMillis() - beganMillis),
        ...(job && { job: job.id }),
        traceId: caller.traceId ?? jobTraceId ?? this.#newTraceId(),
      });
    };
  }

  #unary<T>(finish: Finish | null, call: Promise<Result<T, NlError>>): Promise<Result<T, NlError>> {
    if (finish === null) return call;
    return call.then((result) => {
      finish(result.ok ? null : result.error);
      return result;
    });
  }

  #reading<C extends Caller, Args extends [] | [{ readonly jobId: string }], T>(
    path: string,
    open: (caller: C, ...args: Args) => AsyncIterable<Result<T, NlError>>,
  ): typeof open {
    return (caller, ...args) => {
      const finish = this.#begin(path, caller, args[0]);
      const items = open(caller, ...args);
      return finish === null ? items : untilEnd(items, finish);
    };
  }

  #newTraceId(): string {
    const { random } = this.#options;
    return Array.from({ length: TRACE_ID_DIGITS }, () => random.below(16).toString(16)).join("");
  }
}

async function* untilEnd<T>(
  items: AsyncIterable<Result<T, NlError>>,
  finish: Finish,
): AsyncGenerator<Result<T, NlError>> {
  let error: NlError | null = null;
  try {
    for await (const item of items) {
      if (!item.ok) error = item.error;
      yield item;
    }
  } finally {
    finish(error);
  }
}

/** The id or prefix of the one job that a request is about, or empty. */
function namedJob(path: string, request: CallRequest): string {
  if (!Buffer.isBuffer(request)) return request?.jobId ?? "";
  if (request.length > DECODED_BYTES_MAX) return "";
  try {
    const message: { jobId?: string; jobs?: { jobId?: string }[] } =
      DECODERS.get(path)?.(request) ?? {};
    return (message.jobs?.length === 1 ? message.jobs[0] : message)?.jobId ?? "";
  } catch {
    // The pipeline has rejected the request as malformed, which the line reports.
    return "";
  }
}
