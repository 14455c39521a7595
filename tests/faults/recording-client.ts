import type { FlowDetail } from "../../engine/records/flow-record.ts";
import {
  type Content,
  type History,
  type JobView,
  type Operation,
  type Reply,
  reportsDamage,
  type Submission,
} from "./history.ts";
import type { Request, Response, RestApi } from "./rest-api.ts";
import type { Fields } from "./task-spec.ts";

const POLL_MILLIS = 1_000;
const FINISHED_STATES = ["completed", "failed", "cancelled"];

/** Rejections that a later call or another server can overcome. */
const TEMPORARY_CODES = ["no_leader", "unreachable", "overloaded", "low_disk", "draining"];

/** A key determines the job's id, which must differ between runs that share a machine. */
const KEY_PREFIX = crypto.randomUUID();

export const idempotencyHeader = (request: string): Readonly<Record<string, string>> => ({
  "idempotency-key": `${KEY_PREFIX}-${request}`,
});

/** What a careful user does with the REST API. The calls that the checker reads are recorded. */
export class RecordingClient {
  readonly #api: RestApi;
  readonly #history: History;

  constructor(api: RestApi, history: History) {
    this.#api = api;
    this.#history = history;
  }

  /** One recorded call. */
  call(operation: Operation, request: Request): Promise<Reply> {
    return this.#history.call(operation, async () => {
      const response = await this.#api.send(request);
      if (response.outcome !== "ok") return response;
      return { outcome: "ok", ...parseContent(operation, response.body) };
    });
  }

  /**
   * Returns the new id, or null if the first call was rejected. After an unknown outcome, it repeats
   * the call until it is acknowledged.
   */
  async submit(submission: Submission, request: Omit<Request, "method">): Promise<string | null> {
    const headers = { ...idempotencyHeader(submission.request), ...request.headers };
    const send = (): Promise<Reply> =>
      this.call({ name: "submit", ...submission }, { ...request, method: "POST", headers });
    const first = await send();
    const reply = first.outcome === "unknown" ? await persist(send) : first;
    return reply.outcome === "ok" ? (reply.id ?? null) : null;
  }

  submitJob(submission: Submission, spec: Fields): Promise<string | null> {
    return this.submit(submission, { path: "/v1/jobs", body: spec });
  }

  read(job: string, name: "read" | "read-stale" = "read"): Promise<Reply> {
    const path = `/v1/jobs/${job}${name === "read" ? "" : "?stale"}`;
    return this.call({ name, job }, { method: "GET", path });
  }

  async readOutput(job: string): Promise<void> {
    const path = `/v1/jobs/${job}/output?stream=stdout`;
    await this.#readData({ name: "read-output", job }, path);
  }

  /** Reads the artifact that `task.sh` writes. */
  async readFile(job: string): Promise<void> {
    const path = `/v1/jobs/${job}/artifacts/file`;
    await this.#readData({ name: "read-file", job }, path);
  }

  async #readData(operation: Operation & { readonly job: string }, path: string): Promise<void> {
    const reply = await persist(() => this.call(operation, { method: "GET", path }), reportsDamage);
    // Only a later read shows whether the data was missing because of the store limit.
    if (reply.outcome === "rejected") await persist(() => this.read(operation.job));
  }

  /** Polls the job until the condition holds or it has finished. Null if it does not exist. */
  async pollJob(job: string, isDone = (_: JobView): boolean => false): Promise<JobView | null> {
    for (;;) {
      const reply = await persist(() => this.read(job));
      if (reply.outcome !== "ok" || reply.job === undefined) return null;
      if (FINISHED_STATES.includes(reply.job.state) || isDone(reply.job)) return reply.job;
      await Bun.sleep(POLL_MILLIS);
    }
  }

  async waitJob(request: string, job: string): Promise<JobView | null> {
    const view = await this.pollJob(job);
    if (view !== null) this.#history.record({ kind: "finished", request, state: view.state });
    return view;
  }

  async readFlow(id: string): Promise<FlowDetail | null> {
    const response = await this.persist({ method: "GET", path: `/v1/flows/${id}` });
    return response.outcome === "ok" ? JSON.parse(response.body.toString()) : null;
  }

  async waitFlow(request: string, id: string): Promise<FlowDetail | null> {
    for (;;) {
      await Bun.sleep(POLL_MILLIS);
      const detail = await this.readFlow(id);
      if (detail === null || detail.flow === null) return null;
      if (detail.flow.state === "running") continue;
      this.#history.record({ kind: "finished", request, state: detail.flow.state });
      return detail;
    }
  }

  /** A call that is not recorded, repeated until its outcome is final. */
  persist(request: Request): Promise<Response> {
    return persist(() => this.#api.send(request));
  }
}

/** Repeats a call until it succeeds or is rejected for good. The caller limits the time. */
export async function persist<R extends Reply | Response>(
  send: () => Promise<R>,
  isFinal = (_: R): boolean => false,
): Promise<R> {
  for (;;) {
    const reply = await send();
    if (reply.outcome === "ok" || isFinal(reply)) return reply;
    if (reply.outcome === "rejected" && !TEMPORARY_CODES.includes(reply.code)) return reply;
    await Bun.sleep(POLL_MILLIS);
  }
}

function parseContent({ name }: Operation, body: Buffer): Content {
  if (name === "read-file") return { hash: Bun.CryptoHasher.hash("sha256", body, "hex") };
  const text = body.toString();
  if (name === "read-output") return { text };
  const { id, runId, flowId, job, ageMillis } = JSON.parse(text);
  if (name !== "read" && name !== "read-stale") return { id: id ?? runId ?? flowId };
  const isTrimmed = job.data.some(({ trimmed }: { trimmed: boolean }) => trimmed);
  return { job: toJobView(job), ageMillis, isTrimmed };
}

function toJobView({ state, reason, detail, exitCode, finishedAt, attempts }: JobView): JobView {
  const views = attempts.map(({ number, nodeId, state, cause, end, exitCode }) => ({
    ...{ number, nodeId, state },
    ...{ cause, end, exitCode },
  }));
  return { state, reason, detail, exitCode, finishedAt, attempts: views };
}
