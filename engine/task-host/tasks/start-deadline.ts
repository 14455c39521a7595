import { formatBytes } from "../../lib/text/format-bytes.ts";
import { afterAwakeMillis } from "../after-millis.ts";

const RESTART_MILLIS = 100;
/** Each report is a log entry. */
const REPORT_MILLIS = 3_000;

type Options = {
  readonly timeoutMillis: number;
  readonly onTimeout: () => void;
  readonly onProgress: (detail: string) => void;
};

/** A task's start timeout, which begins again whenever the unpacking of its files advances. */
export class StartDeadline {
  readonly #options: Options;
  #cancel: () => void;
  #restartedAt = performance.now();
  #reportedAt = this.#restartedAt;
  #bytes = 0;

  constructor(options: Options) {
    this.#options = options;
    this.#cancel = afterAwakeMillis(options.timeoutMillis, options.onTimeout);
  }

  noteUnpacked(bytes: number): void {
    const { timeoutMillis, onTimeout, onProgress } = this.#options;
    const now = performance.now();
    this.#bytes += bytes;
    if (now - this.#restartedAt < RESTART_MILLIS) return;
    this.#restartedAt = now;
    this.#cancel();
    this.#cancel = afterAwakeMillis(timeoutMillis, onTimeout);
    if (now - this.#reportedAt < REPORT_MILLIS) return;
    this.#reportedAt = now;
    onProgress(`unpacking its files${this.#bytes > 0 ? `: ${formatBytes(this.#bytes)}` : ""}`);
  }

  cancel(): void {
    this.#cancel();
  }
}
