import { formatBytes } from "../../lib/text/format-bytes.ts";
import { afterAwakeMillis } from "../after-millis.ts";
import type { Ending } from "./task-end.ts";

const RESTART_MILLIS = 100;
/** Each report is a log entry. */
const REPORT_MILLIS = 3_000;

type Options = {
  readonly timeoutMillis: number;
  /** The job's `timeout`, which covers a pull. */
  readonly jobTimeoutMillis: number;
  readonly onTimeout: (ending: Ending) => void;
  readonly onProgress: (detail: string) => void;
};

/** A task's start timeout, which begins again whenever the unpacking of its files advances. */
export class StartDeadline {
  readonly #options: Options;
  #cancel: () => void;
  #restartedAt = performance.now();
  #reportedAt = this.#restartedAt;
  #bytes = 0;
  #pull: { readonly beganAt: number; readonly cancel: () => void } | null = null;

  constructor(options: Options) {
    this.#options = options;
    this.#cancel = this.#arm();
  }

  /** The part of the job's `timeout` that the start has used. */
  get sincePullMillis(): number {
    return this.#pull === null ? 0 : performance.now() - this.#pull.beganAt;
  }

  notePull(): void {
    const { jobTimeoutMillis, onTimeout } = this.#options;
    const detail = `still pulling its image after ${jobTimeoutMillis / 1000} s`;
    this.#pull ??= {
      beganAt: performance.now(),
      cancel: afterAwakeMillis(jobTimeoutMillis, () => onTimeout({ end: "timeout", detail })),
    };
  }

  noteUnpacked(bytes: number): void {
    const { onProgress } = this.#options;
    const now = performance.now();
    this.#bytes += bytes;
    if (now - this.#restartedAt < RESTART_MILLIS) return;
    this.#restartedAt = now;
    this.#cancel();
    this.#cancel = this.#arm();
    if (now - this.#reportedAt < REPORT_MILLIS) return;
    this.#reportedAt = now;
    onProgress(`unpacking its files${this.#bytes > 0 ? `: ${formatBytes(this.#bytes)}` : ""}`);
  }

  cancel(): void {
    this.#cancel();
    this.#pull?.cancel();
  }

  #arm(): () => void {
    const { timeoutMillis, onTimeout } = this.#options;
    const detail = `not started within ${timeoutMillis / 1000} s`;
    return afterAwakeMillis(timeoutMillis, () => onTimeout({ end: "start-timeout", detail }));
  }
}
