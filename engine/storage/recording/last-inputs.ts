import { writeFileSync } from "node:fs";
import type { Recorded, RecordKeeper } from "../../raft/recording.ts";
import { FILE_MODE } from "../node-files.ts";
import { RecordingWriter } from "./recording-codec.ts";

/**
 * Enough for a few turns under load. Events kept for seconds outlive the collector's young
 * generation, with everything they reference: at 16,384 they were most of a busy leader's live
 * heap.
 */
const EVENTS_MAX = 512;
/** Limit on the entry data that the retained events keep alive. */
const DATA_BYTES_MAX = 1024 * 1024;

type Options = {
  readonly path: string;
  readonly version: string;
  /** The file that replays the crash, or the reason it could not be written. */
  readonly onBroken: (dump: { readonly path: string } | { readonly reason: string }) => void;
};

/**
 * Always keeps a node's most recent inputs in memory, by reference. They are written to a file when
 * an invariant is violated (contract 14), so that the crash can be replayed.
 */
export class LastInputs implements RecordKeeper {
  readonly #options: Options;
  /** The events before `#current`. Once filled, the two together hold at least half the limits. */
  #previous: readonly Recorded[] = [];
  #current: Recorded[] = [];
  #dataBytes = 0;
  #hasEnded = false;

  constructor(options: Options) {
    this.#options = options;
  }

  add(event: Recorded): void {
    if (this.#hasEnded) return;
    if (event.kind === "start") {
      this.#previous = this.#current;
      this.#current = [];
      this.#dataBytes = 0;
    }
    this.#current.push(event);
    if (event.kind === "input") this.#dataBytes += dataBytesOf(event);
    if (event.kind === "broken") this.#write();
  }

  wantsStart(): boolean {
    return this.#current.length > EVENTS_MAX / 2 || this.#dataBytes > DATA_BYTES_MAX / 2;
  }

  #write(): void {
    this.#hasEnded = true;
    const { path, version, onBroken } = this.#options;
    const writer = new RecordingWriter();
    const events = [...this.#previous, ...this.#current];
    try {
      const parts = [writer.header(version), ...events.map((event) => writer.event(event))];
      writeFileSync(path, Buffer.concat(parts), { mode: FILE_MODE });
      onBroken({ path });
    } catch (cause) {
      onBroken({ reason: `cannot write ${path}: ${String(cause)}` });
    }
  }
}

function dataBytesOf({ input }: Extract<Recorded, { kind: "input" }>): number {
  if (input.kind === "propose") return sum(input.data);
  if (input.kind === "fetched" && input.result !== "compacted") return sum(datasOf(input.result));
  const isAppend = input.kind === "message" && input.message.kind === "append";
  return isAppend ? sum(datasOf(input.message.entries)) : 0;
}

const datasOf = (entries: readonly { readonly data: Uint8Array }[]): readonly Uint8Array[] =>
  entries.map(({ data }) => data);

const sum = (parts: readonly Uint8Array[]): number =>
  parts.reduce((bytes, part) => bytes + part.length, 0);
