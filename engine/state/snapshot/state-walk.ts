import { assert } from "../../lib/assert.ts";
import { RETENTION_LEVEL } from "../../model/feature-level.ts";
import type { Attempt } from "../cluster-state.ts";
import type { ClusterState } from "../create-state.ts";
import { ATTEMPT_FIELDS, JOB_FIELDS } from "../jobs/job-fields.ts";
import { firstOrdinalOf, ordinalOf } from "../store/pending-queue.ts";
import type { RecordWalk } from "../store/record-walk.ts";
import { ByteWriter, type Chunk } from "../store/snapshot-bytes.ts";
import { KindWriter } from "./kind-writer.ts";
import {
  closeFrame,
  FRAME_BYTES,
  openFrame,
  SECTIONS,
  type SectionKind,
  takePrefix,
} from "./snapshot-frames.ts";
import {
  JOB_TAGS,
  writeAttempt,
  writeEnd,
  writeExpired,
  writeHead,
  writeJob,
} from "./snapshot-records.ts";
import { SpecNumbers } from "./spec-numbers.ts";

/** What the frozen machine's walk offers too. */
export type SnapshotWalk = Pick<StateWalk, "next" | "giveBack" | "stop">;

/**
 * Streams a snapshot of the state at the index where the walk began, while entries continue to be
 * applied. A state allows one walk at a time; it ends with its last chunk or with `stop`.
 */
export class StateWalk {
  readonly #records: RecordWalk;
  readonly #writer = new ByteWriter();
  readonly #specs = new SpecNumbers();
  #step: "prefix" | "head" | "nodes" | "members" | "jobs" | "expired" | "end" | "over" = "prefix";
  readonly #nodes: KindWriter;
  /** Writes all kinds other than nodes, jobs and attempts. */
  readonly #members: KindWriter;
  /** Attempts of the job that was written last. */
  #attempts: readonly Attempt[] = [];
  #attemptCount = 0;
  /** The ordinal that the loader will give the next job. */
  #nextOrdinal = 0;

  constructor(state: ClusterState) {
    this.#records = state.walk();
    const { kinds, head } = this.#records;
    this.#nodes = new KindWriter(kinds.slice(0, 1), head.featureLevel);
    this.#members = new KindWriter(kinds.slice(1), head.featureLevel);
  }

  /** The number of old records kept for this walk. */
  get keptCount(): number {
    return this.#records.keptCount;
  }

  /**
   * Reads at most `maxRecords` records, to bound the time per call. Returns a chunk once it reaches
   * 64 KiB, an empty chunk before that, and null at the end.
   */
  next(maxRecords: number): Chunk | null {
    assert(maxRecords > 0, "a chunk has records");
    switch (this.#step) {
      case "prefix":
        this.#step = "head";
        return takePrefix(this.#writer);
      case "head":
        this.#step = "nodes";
        openFrame(this.#writer, SECTIONS.head);
        writeHead(this.#writer, this.#records.head);
        return closeFrame(this.#writer);
      case "nodes":
        return this.#few(this.#nodes, SECTIONS.nodes, maxRecords);
      case "members":
        return this.#few(this.#members, SECTIONS.members, maxRecords);
      case "jobs":
        return this.#jobs(maxRecords);
      case "expired":
        return this.#expired(maxRecords);
      case "end":
        this.stop();
        openFrame(this.#writer, SECTIONS.end);
        writeEnd(this.#writer, this.#records.end, this.#records.head.featureLevel);
        return closeFrame(this.#writer);
      default:
        return null;
    }
  }

  /** Returns a consumed chunk, so that its memory can be reused. */
  giveBack(chunk: Chunk): void {
    this.#writer.giveBack(chunk);
  }

  /** Aborts the walk if it has not finished. */
  stop(): void {
    if (this.#step === "over") return;
    this.#step = "over";
    this.#records.stop();
  }

  #few(records: KindWriter, section: SectionKind, maxRecords: number): Chunk {
    openFrame(this.#writer, section);
    for (let left = maxRecords; left > 0 && this.#hasSpace() && !records.isAtEnd; left--) {
      records.writeNext(this.#writer);
    }
    if (records.isAtEnd) this.#step = section === SECTIONS.nodes ? "members" : "jobs";
    return closeFrame(this.#writer);
  }

  #jobs(maxRecords: number): Chunk {
    if (this.#writer.length === 0) openFrame(this.#writer, SECTIONS.jobs);
    for (let left = maxRecords; left > 0; left--) {
      if (this.#writeNext()) {
        if (this.#hasSpace()) continue;
      } else {
        this.#step = this.#records.head.featureLevel < RETENTION_LEVEL ? "end" : "expired";
      }
      return closeFrame(this.#writer);
    }
    return NOTHING_YET;
  }

  #expired(maxRecords: number): Chunk {
    openFrame(this.#writer, SECTIONS.expired);
    for (let left = maxRecords; left > 0 && this.#hasSpace(); left--) {
      const next = this.#records.expired.next();
      if (next.done === true) {
        this.#step = "end";
        break;
      }
      writeExpired(this.#writer, next.value, this.#records.head.featureLevel);
    }
    return closeFrame(this.#writer);
  }

  /** Writes the next attempt of the last job, or else the next job. False if there is none. */
  #writeNext(): boolean {
    const attempt = this.#attempts[this.#attemptCount];
    if (attempt !== undefined) {
      this.#attemptCount += 1;
      this.#writer.byte(JOB_TAGS.attempt);
      writeAttempt(this.#writer, attempt);
      ATTEMPT_FIELDS.write(this.#writer, attempt, this.#records.head.featureLevel);
      return true;
    }
    const job = this.#records.next();
    if (job === null) {
      this.#writeOrdinal(this.#records.nextOrdinal, this.#nextOrdinal);
      return false;
    }
    this.#attempts = this.#records.attempts;
    this.#attemptCount = 0;
    let number = this.#specs.find(job.spec);
    if (number === null) {
      number = this.#specs.add(job.spec);
      this.#writer.byte(JOB_TAGS.spec);
      this.#writer.bytes(job.spec.bytes);
    }
    const ordinal = ordinalOf(job.queueKey);
    this.#writeOrdinal(ordinal, Math.max(this.#nextOrdinal, firstOrdinalOf(job.submittedIndex)));
    this.#nextOrdinal = ordinal + 1;
    this.#writer.byte(JOB_TAGS.job);
    writeJob(this.#writer, job, number);
    JOB_FIELDS.write(this.#writer, job, this.#records.head.featureLevel);
    return true;
  }

  /** Written only after a gap left by deleted jobs, including a gap at the end. */
  #writeOrdinal(ordinal: number, following: number): void {
    if (ordinal === following) return;
    this.#writer.byte(JOB_TAGS.ordinal);
    this.#writer.number(ordinal);
  }

  #hasSpace(): boolean {
    return this.#writer.length < FRAME_BYTES;
  }
}

const NOTHING_YET: Chunk = new Uint8Array(0);

/** Writes a whole snapshot in one call. Only for small states. */
export function encodeState(state: ClusterState): Uint8Array {
  const walk = new StateWalk(state);
  const chunks: Uint8Array[] = [];
  for (let chunk = walk.next(1_024); chunk !== null; chunk = walk.next(1_024)) chunks.push(chunk);
  return new Uint8Array(Buffer.concat(chunks));
}
