/** Users check only every few seconds, and each update is written to the Raft log. */
const REPORT_MILLIS = 5000;

const MEGABYTE = 1_000_000;

type Item = {
  readonly id?: string;
  readonly status?: string;
  /** Deprecated in favour of `errorDetail`, but the only one that old daemons send. */
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
};

/** Parses the progress of an image pull: one line of JSON for each step of each layer. */
export class PullProgress {
  readonly #onProgress: (startProgress: string) => void;
  readonly #layers = new Map<string, { readonly current: number; readonly total: number }>();
  readonly #decoder = new TextDecoder();
  #rest = "";
  #reportedAt: number;
  /** An error reported after the response began as a success, or null. */
  error: string | null = null;

  /** `startProgress` gets "40 %", or "12 MB" if the registry does not report the total size. */
  constructor(onProgress: (startProgress: string) => void, startedAt = performance.now()) {
    this.#onProgress = onProgress;
    this.#reportedAt = startedAt;
  }

  take(bytes: Uint8Array): void {
    const lines = (this.#rest + this.#decoder.decode(bytes, { stream: true })).split("\n");
    this.#rest = lines.pop() ?? "";
    for (const line of lines) if (line.trim() !== "") this.#takeItem(JSON.parse(line));
  }

  #takeItem({ id = "", status, error, errorDetail, progressDetail }: Item): void {
    if (errorDetail !== undefined) this.error = errorDetail.message ?? error ?? "unknown error";
    else if (error !== undefined) this.error = error;
    const { current = 0, total = 0 } = progressDetail ?? {};
    // Extracted bytes were already counted when they were downloaded.
    if (current === 0 || status === "Extracting") return;
    this.#layers.set(id, { current, total });
    if (performance.now() - this.#reportedAt < REPORT_MILLIS) return;
    this.#reportedAt = performance.now();
    const layers = [...this.#layers.values()];
    const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + one, 0);
    const done = sum(layers.map((layer) => layer.current));
    const isMeasured = layers.every((layer) => layer.total > 0);
    const all = sum(layers.map((layer) => layer.total));
    const [amount, unit] = isMeasured ? [(100 * done) / all, "%"] : [done / MEGABYTE, "MB"];
    this.#onProgress(`${Math.floor(amount)} ${unit}`);
  }
}
