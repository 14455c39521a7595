/** People look up every few seconds, and each word travels through the cluster's log. */
const TELL_MILLIS = 5000;

const MEGABYTE = 1_000_000;

type Item = {
  readonly id?: string;
  readonly status?: string;
  readonly error?: string;
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
};

/** Reads what a daemon says while it pulls an image: a line of JSON for each step of each layer. */
export class PullProgress {
  readonly #onProgress: (startProgress: string) => void;
  readonly #layers = new Map<string, { readonly current: number; readonly total: number }>();
  #rest = "";
  #toldAt: number;
  /** Why it failed; the answer had begun as a success. Null: it has not. */
  fault: string | null = null;

  /** `startProgress`: "40 %", or "12 MB" of a registry that does not say how much there is. */
  constructor(onProgress: (startProgress: string) => void, startedAt = performance.now()) {
    this.#onProgress = onProgress;
    this.#toldAt = startedAt;
  }

  take(text: string): void {
    const lines = (this.#rest + text).split("\n");
    this.#rest = lines.pop() ?? "";
    for (const line of lines) if (line.trim() !== "") this.#takeItem(JSON.parse(line));
  }

  #takeItem({ id = "", status, error, progressDetail }: Item): void {
    if (error !== undefined) this.fault = error;
    const { current = 0, total = 0 } = progressDetail ?? {};
    // What is unpacked was counted when it came.
    if (current === 0 || status === "Extracting") return;
    this.#layers.set(id, { current, total });
    if (performance.now() - this.#toldAt < TELL_MILLIS) return;
    this.#toldAt = performance.now();
    const layers = [...this.#layers.values()];
    const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + one, 0);
    const done = sum(layers.map((layer) => layer.current));
    const isMeasured = layers.every((layer) => layer.total > 0);
    const all = sum(layers.map((layer) => layer.total));
    const [amount, unit] = isMeasured ? [(100 * done) / all, "%"] : [done / MEGABYTE, "MB"];
    this.#onProgress(`${Math.floor(amount)} ${unit}`);
  }
}
