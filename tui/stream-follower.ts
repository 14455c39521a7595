/** Keeps one stream open, for the job or array that `wanted` names; an empty ID means none. */
export class StreamFollower {
  readonly #wanted: () => string;
  readonly #open: (id: string, signal: AbortSignal) => void;
  #id = "";
  #stop: AbortController | null = null;

  constructor(wanted: () => string, open: (id: string, signal: AbortSignal) => void) {
    this.#wanted = wanted;
    this.#open = open;
  }

  /** Called after every change of the store: opens, switches or closes the stream. */
  sync(): void {
    const id = this.#wanted();
    if (id === this.#id) return;
    this.close();
    this.#id = id;
    if (id === "") return;
    this.#stop = new AbortController();
    this.#open(id, this.#stop.signal);
  }

  close(): void {
    this.#stop?.abort();
    this.#stop = null;
    this.#id = "";
  }
}
