import { formatCount } from "../view/format.ts";
import { lastWritten } from "../view/logs/output-text.ts";
import { readStream } from "./stream.ts";

/** Maximum output lines kept in the page. Older lines are available from `nl logs`. */
const LINES_MAX = 20_000;
/** Prevents an unterminated line from exhausting the page's memory. */
const LINE_LENGTH_MAX = 8_192;

export type OutputState = {
  readonly lines: readonly string[];
  readonly dropped: number;
  readonly state: "reading" | "ended" | "broken";
  readonly note: string;
};

type Written = {
  readonly attempt: number;
  readonly stream: string;
  readonly skippedBytes: number;
  readonly skippedCause: string;
  readonly data: string;
};

/** Streams one job's output while it is displayed. */
export class OutputLines {
  readonly stop: () => void;
  readonly #onChange: () => void;
  readonly #decoders = new Map<string, TextDecoder>();
  #lines: string[] = [];
  /** The incomplete last line of each stream. */
  readonly #partial = new Map<string, string>();
  #lastId = "";
  #attempt = 0;
  #dropped = 0;
  #state: OutputState["state"] = "reading";
  #note = "";

  /** With `tailBytes`, it reads only about that much from the end. */
  constructor(jobId: string, onChange: () => void, tailBytes = 0) {
    this.#onChange = onChange;
    const start = (): string =>
      tailBytes > 0 && this.#lastId === "" ? `tail=${tailBytes}` : `since=${this.#lastId}`;
    this.stop = readStream({
      path: () => `/v1/jobs/${encodeURIComponent(jobId)}/output?follow=1&${start()}`,
      onOpen: (source) => this.#listenTo(source),
    });
  }

  get now(): OutputState {
    const open = [...this.#partial.values()].filter((line) => line !== "");
    const lines = open.length === 0 ? this.#lines : [...this.#lines, ...open];
    return { lines, dropped: this.#dropped, state: this.#state, note: this.#note };
  }

  #listenTo(source: EventSource): void {
    source.addEventListener("output", ({ data, lastEventId }: MessageEvent<string>) => {
      this.#lastId = lastEventId;
      this.#take(JSON.parse(data) as Written);
    });
    source.addEventListener("end", () => this.#end("ended", ""));
    source.addEventListener("broken", ({ data }: MessageEvent<string>) =>
      this.#end("broken", (JSON.parse(data) as { readonly detail: string }).detail),
    );
    source.addEventListener("error", () => {
      // Unless the source is closed, the browser reconnects and resumes automatically.
      if (source.readyState === EventSource.CLOSED && this.#state === "reading") {
        this.#end("broken", "the output is unavailable");
      }
    });
  }

  #take({ attempt, stream, skippedBytes, skippedCause, data }: Written): void {
    if (attempt !== this.#attempt && this.#attempt !== 0) {
      this.#finishLines();
      this.#lines.push(`── attempt ${attempt} ──`);
    }
    this.#attempt = attempt;
    if (skippedBytes > 0 || skippedCause !== "") {
      this.#finishLines();
      const amount = skippedBytes > 0 ? `${formatCount(skippedBytes)} bytes` : "output";
      this.#lines.push(`… ${amount} truncated …`);
    }
    const bytes = Uint8Array.from(atob(data), (letter) => letter.charCodeAt(0));
    const decoder = this.#decoders.get(stream) ?? new TextDecoder();
    this.#decoders.set(stream, decoder);
    const text = (this.#partial.get(stream) ?? "") + decoder.decode(bytes, { stream: true });
    const lines = text.split("\n").map(cut);
    this.#partial.set(stream, lines.pop() ?? "");
    this.#lines.push(...lines);
    const excess = this.#lines.length - LINES_MAX;
    if (excess > 0) {
      this.#lines = this.#lines.slice(excess);
      this.#dropped += excess;
    }
    this.#onChange();
  }

  #finishLines(): void {
    for (const line of this.#partial.values()) if (line !== "") this.#lines.push(line);
    this.#partial.clear();
  }

  #end(state: OutputState["state"], note: string): void {
    this.#finishLines();
    this.#state = state;
    this.#note = note;
    this.stop();
    this.#onChange();
  }
}

function cut(line: string): string {
  const visible = lastWritten(line);
  return visible.length > LINE_LENGTH_MAX ? `${visible.slice(0, LINE_LENGTH_MAX)}…` : visible;
}
