import type { ClusterStatus, WatchEvent } from "../../client/client.ts";
import { createModel, type Model, reduce } from "../view/model.ts";
import { type JobRow, jobFromRecord } from "./records.ts";
import { type Problem, request } from "./request.ts";
import { SharedValue } from "./shared-value.ts";
import { readStream } from "./stream.ts";

/** Maximum finished jobs kept in the page. Older ones must be requested from the cluster. */
const FINISHED_MAX = 5_000;
/** The overview lists none of them, and each costs the server time. */
const FINISHED_AT_FIRST = 100;
/** The node sends its status every second, so this much silence means a dead connection. */
const SILENCE_MILLIS = 6_000;
const RETRY_MILLIS = 1_000;
/** The HTTP statuses for a user who is not signed in, or is disabled. */
const DENIED = [401, 403];

/** An event as REST sends it: its jobs are records. */
type Rows<Kind> = Omit<Extract<WatchEvent, { kind: Kind }>, "kind" | "first" | "jobs"> & {
  readonly jobs: readonly JobRow[];
};

type Frame = {
  readonly hello: { readonly nodeId: string; readonly clusterName: string };
  readonly snapshot: Rows<"snapshot">;
  readonly delta: Rows<"delta">;
  readonly status: ClusterStatus;
  readonly resync: object;
  readonly ping: object;
  readonly end: Problem;
};

type Name = keyof Frame;

/**
 * Live cluster state from one event stream per page. The stream resumes after a disconnect; until
 * then the data is marked as stale.
 */
export class Live {
  readonly model: Model = createModel(Date.now(), FINISHED_MAX);
  /** Why the user has no access. Retrying is then pointless. */
  lock: Problem | null = null;
  readonly #wanted: Readonly<Record<string, string>>;
  #finished = FINISHED_MAX;
  #clock = 0;
  #stopReading: (() => void) | null = null;
  /** A snapshot is incomplete. It cannot be resumed, so a new connection starts it again. */
  #isLoading = true;
  #lastId = "";
  #isFirst = true;
  #silence = 0;
  #pause = 0;
  #isPaintDue = false;
  readonly #painted = new SharedValue(0);

  /** `wanted` selects the events: all jobs with each array as one row, or one array's elements. */
  constructor(wanted: Readonly<Record<string, string>> = { wholeArrays: "true" }) {
    this.#wanted = wanted;
  }

  readonly subscribe = this.#painted.subscribe;

  /** Changes at most once per frame, regardless of the event rate. */
  readonly version = this.#painted.now;

  /** `isBrief` omits most finished jobs, until `loadFinished` is called. */
  start(isBrief = false): void {
    this.#finished = isBrief ? FINISHED_AT_FIRST : FINISHED_MAX;
    this.#open();
    // Durations of running jobs must advance even without events.
    this.#clock = window.setInterval(() => this.#paintSoon(), 1_000);
  }

  loadFinished(): void {
    if (this.#finished === FINISHED_MAX) return;
    const isComplete = !this.#isLoading && this.model.jobs.size >= this.model.totalJobs;
    this.#finished = FINISHED_MAX;
    if (isComplete) return;
    this.#isLoading = true;
    // A stream that waits to reconnect starts over by itself.
    if (this.#stopReading === null) return;
    this.#stopReading();
    this.#open();
  }

  stop(): void {
    clearInterval(this.#clock);
    clearTimeout(this.#silence);
    clearTimeout(this.#pause);
    this.#stopReading?.();
    this.#stopReading = null;
  }

  lockOut(problem: Problem): void {
    this.lock = problem;
    this.stop();
    this.#paintSoon();
  }

  #open(): void {
    this.#apply({ kind: "connecting", address: location.host });
    this.#stopReading = readStream({
      path: () => {
        if (this.#isLoading) this.#startOver();
        const query = {
          ...this.#wanted,
          latestRuns: "true",
          finished: String(this.#finished),
          since: this.#lastId,
        };
        return `/v1/watch?${new URLSearchParams(query)}`;
      },
      onOpen: (source) => this.#listenTo(source),
      onPause: () => clearTimeout(this.#silence),
      isBusy: () => this.#isLoading,
    });
  }

  #startOver(): void {
    this.#lastId = "";
    this.#isFirst = true;
    this.#isLoading = true;
  }

  #listenTo(source: EventSource): void {
    const on = <N extends Name>(name: N, take: (data: Frame[N]) => void): void =>
      source.addEventListener(name, ({ data, lastEventId }: MessageEvent<string>) => {
        if (lastEventId !== "") this.#lastId = lastEventId;
        this.#listenOn();
        take(JSON.parse(data) as Frame[N]);
      });
    on("hello", ({ nodeId, clusterName }) => {
      const resumed = this.#lastId !== "" && !this.#isFirst;
      const address = location.host;
      this.#apply({ kind: "attached", address, nodeId, clusterName, resumed });
    });
    on("snapshot", ({ jobs, ...rest }) => {
      this.#apply({
        kind: "snapshot",
        ...rest,
        jobs: jobs.map(jobFromRecord),
        first: this.#isFirst,
      });
      this.#isFirst = false;
      this.#isLoading = !rest.done;
    });
    on("delta", ({ jobs, ...rest }) =>
      this.#apply({ kind: "delta", ...rest, jobs: jobs.map(jobFromRecord) }),
    );
    on("status", (status) => this.#apply({ kind: "status", status }));
    on("resync", () => this.#startOver());
    on("ping", () => undefined);
    on("end", ({ detail }) => this.#lose(detail));
    source.addEventListener("error", () => this.#lose("connection lost"));
  }

  #listenOn(): void {
    clearTimeout(this.#silence);
    this.#silence = window.setTimeout(() => this.#lose("connection timed out"), SILENCE_MILLIS);
  }

  #lose(reason: string): void {
    if (this.#stopReading === null) return;
    this.#stopReading();
    this.#stopReading = null;
    clearTimeout(this.#silence);
    this.#apply({ kind: "lost", reason, retryInMillis: RETRY_MILLIS });
    this.#pause = window.setTimeout(() => void this.#retry(), RETRY_MILLIS);
  }

  /** EventSource does not expose why it was rejected, so a plain request finds out. */
  async #retry(): Promise<void> {
    const answer = await request("GET", "/v1/status");
    if (!answer.ok && DENIED.includes(answer.error.status)) this.lockOut(answer.error);
    else if (this.lock === null) this.#open();
  }

  #apply(event: WatchEvent): void {
    reduce(this.model, event, Date.now());
    this.#paintSoon();
  }

  #paintSoon(): void {
    if (this.#isPaintDue) return;
    this.#isPaintDue = true;
    const paint = (): void => {
      this.#isPaintDue = false;
      this.#painted.set(this.version() + 1);
    };
    // Hidden tabs get no animation frames.
    if (document.hidden) setTimeout(paint, 1_000);
    else requestAnimationFrame(paint);
  }
}
