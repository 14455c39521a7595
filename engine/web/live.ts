import type { ClusterEvent, ClusterStatus, Node } from "../client/client.ts";
import { createModel, type Model, reduce } from "../view/model.ts";
import { type JobRecord, jobOf } from "./records.ts";
import { ask, type Problem } from "./request.ts";

/** So many finished jobs are held here; the list asks the cluster for older ones. */
const FINISHED_MAX = 5_000;
/** The cluster says how it is once a second: a silence of this length is none. */
const SILENCE_MILLIS = 6_000;
const RETRY_MILLIS = 1_000;

type Frame = {
  readonly hello: { readonly nodeId: string; readonly clusterName: string };
  readonly snapshot: {
    readonly jobs: readonly JobRecord[];
    readonly nodes: readonly Node[];
    readonly done: boolean;
    readonly totalJobs: number;
  };
  readonly delta: {
    readonly jobs: readonly JobRecord[];
    readonly nodes: readonly Node[];
    readonly removedJobs: readonly string[];
    readonly removedNodes: readonly string[];
    readonly events: readonly ClusterEvent[];
  };
  readonly status: ClusterStatus;
  readonly resync: object;
  readonly ping: object;
  readonly end: Problem;
};

type Name = keyof Frame;

/**
 * The cluster as it is now: one stream of events for the whole page. It resumes where it was cut off;
 * what is shown meanwhile is old, and says so.
 */
export class Live {
  readonly model: Model = createModel(Date.now(), FINISHED_MAX);
  /** Nobody is logged in: there is no point in trying again. */
  isLocked = false;
  readonly #listeners = new Set<() => void>();
  readonly #wanted: Readonly<Record<string, string>>;
  #clock = 0;
  #source: EventSource | null = null;
  #lastId = "";
  #isFirst = true;
  #silence = 0;
  #pause = 0;
  #isPaintDue = false;
  #painted = 0;

  /** What the events are about: all jobs, with an array as one row, or its elements alone. */
  constructor(wanted: Readonly<Record<string, string>> = { wholeArrays: "true" }) {
    this.#wanted = wanted;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** Changes once a frame at most, however many events come. */
  readonly version = (): number => this.#painted;

  start(): void {
    this.#open();
    // The clocks of what runs go on without any event.
    this.#clock = window.setInterval(() => this.#paintSoon(), 1_000);
  }

  stop(): void {
    clearInterval(this.#clock);
    clearTimeout(this.#silence);
    clearTimeout(this.#pause);
    this.#source?.close();
    this.#source = null;
  }

  #open(): void {
    const query = new URLSearchParams({
      ...{ ...this.#wanted, finished: String(FINISHED_MAX), since: this.#lastId },
    });
    const source = new EventSource(`/v1/watch?${query}`);
    this.#source = source;
    this.#apply({ kind: "connecting", address: location.host });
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
      this.#apply({ kind: "snapshot", ...rest, jobs: jobs.map(jobOf), first: this.#isFirst });
      this.#isFirst = false;
    });
    on("delta", ({ jobs, ...rest }) =>
      this.#apply({ kind: "delta", ...rest, jobs: jobs.map(jobOf) }),
    );
    on("status", (status) => this.#apply({ kind: "status", status }));
    on("resync", () => {
      this.#lastId = "";
      this.#isFirst = true;
    });
    on("ping", () => undefined);
    on("end", ({ detail }) => this.#lose(detail));
    source.addEventListener("error", () => this.#lose("connection lost"));
  }

  #listenOn(): void {
    clearTimeout(this.#silence);
    this.#silence = window.setTimeout(() => this.#lose("connection timed out"), SILENCE_MILLIS);
  }

  #lose(reason: string): void {
    if (this.#source === null) return;
    this.#source.close();
    this.#source = null;
    clearTimeout(this.#silence);
    this.#apply({ kind: "lost", reason, retryInMillis: RETRY_MILLIS });
    this.#pause = window.setTimeout(() => void this.#retry(), RETRY_MILLIS);
  }

  /** The events do not say why they were refused; a plain call does. */
  async #retry(): Promise<void> {
    const answer = await ask("GET", "/v1/status");
    this.isLocked = !answer.ok && answer.error.status === 401;
    if (this.isLocked) this.#paintSoon();
    else this.#open();
  }

  #apply(event: Parameters<typeof reduce>[1]): void {
    reduce(this.model, event, Date.now());
    this.#paintSoon();
  }

  #paintSoon(): void {
    if (this.#isPaintDue) return;
    this.#isPaintDue = true;
    const paint = (): void => {
      this.#isPaintDue = false;
      this.#painted += 1;
      for (const listener of this.#listeners) listener();
    };
    // A tab that nobody looks at gets no frames.
    if (document.hidden) setTimeout(paint, 1_000);
    else requestAnimationFrame(paint);
  }
}
