import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { isJobId } from "../../model/ids.ts";
import { UPWARD_CALLS } from "../call-table.ts";
import type { ClusterState } from "../create-state.ts";
import { ATTEMPT_FIELDS, JOB_FIELDS } from "../jobs/job-fields.ts";
import { NODE } from "../nodes/node.ts";
import { RECORD_KINDS } from "../record-kinds.ts";
import type { RecordKind } from "../store/record-kind.ts";
import { ByteReader } from "../store/snapshot-bytes.ts";
import { StateStore, type StoredJob } from "../store/state-store.ts";
import { damaged, type Frame, FrameCutter, SECTIONS } from "./snapshot-frames.ts";
import {
  JOB_TAGS,
  readAttempt,
  readEnd,
  readExpired,
  readHead,
  readJob,
} from "./snapshot-records.ts";
import { NumberedSpecs } from "./spec-numbers.ts";

/** What the loader is waiting for. */
export type LoadProgress = "more-bytes" | "more-work" | "whole";

/** A shared value, because it is returned after nearly every record. */
const MORE_WORK: Result<LoadProgress, string> = ok("more-work");

/**
 * Builds a state from a snapshot incrementally: `feed` chunks of any size, then call `work`
 * repeatedly. Anything that a walk could not have written is rejected with a message.
 */
export class StateLoader {
  readonly #lookupSeed: number;
  readonly #kinds: readonly RecordKind[];
  readonly #cutter = new FrameCutter();
  readonly #reader = new ByteReader();
  readonly #specs = new NumberedSpecs();
  #state: StateStore | null = null;
  /** The frame whose records are being read. */
  #frame: Frame | null = null;
  #job: StoredJob | null = null;
  /** The bytes fed so far contain no further complete frame. */
  #needsBytes = false;
  #isWhole = false;

  constructor(lookupSeed = 0, kinds = RECORD_KINDS) {
    this.#lookupSeed = lookupSeed;
    this.#kinds = kinds;
  }

  feed(bytes: Uint8Array): void {
    assert(this.#frame === null, "bytes are fed when the loader asks for them");
    this.#cutter.feed(bytes);
  }

  /** Reads at most `maxRecords` records. The loader is unusable after an error. */
  work(maxRecords: number): Result<LoadProgress, string> {
    for (let left = maxRecords; left > 0; left--) {
      const rejection = this.#frame === null ? this.#openNext() : this.#readOne(this.#frame);
      if (rejection !== null) return err(rejection);
      if (this.#needsBytes) return ok(this.#isWhole ? "whole" : "more-bytes");
    }
    return MORE_WORK;
  }

  /** Call after all bytes were fed and `work` has returned `whole`. */
  loaded(): Result<ClusterState, string> {
    const isComplete = this.#isWhole && this.#cutter.restBytes === 0;
    if (this.#state === null || !isComplete) return err(damaged("no end"));
    return ok(this.#state);
  }

  /** Opens the next frame if it is complete. Returns an error message or null. */
  #openNext(): string | null {
    const cut = this.#cutter.next();
    if (!cut.ok) return cut.error;
    this.#needsBytes = cut.value === null;
    if (cut.value === null) return null;
    if (this.#isWhole) return damaged("trailing data");
    this.#frame = cut.value;
    this.#reader.open(cut.value.payload);
    return null;
  }

  /** Reads one record, or the end of the frame. Returns an error message or null. */
  #readOne(frame: Frame): string | null {
    if (frame.kind === SECTIONS.head) return this.#readHead();
    if (this.#state === null) return damaged("no beginning");
    if (frame.kind === SECTIONS.end) return this.#readEnd(this.#state);
    const { nodes, members, jobs, expired } = SECTIONS;
    if (![nodes, members, jobs, expired].some((kind) => kind === frame.kind)) {
      return `the snapshot has an unknown section ${frame.kind}: upgrade this node`;
    }
    if (!this.#reader.isAtEnd) {
      if (frame.kind === nodes) return this.#readRecord(this.#state, NODE);
      if (frame.kind === members) return this.#readOfMembers(this.#state);
      if (frame.kind === expired) return this.#readExpired(this.#state);
      return this.#readOfJobs(this.#state);
    }
    this.#frame = null;
    return null;
  }

  #readHead(): string | null {
    const head = readHead(this.#reader);
    if (this.#reader.isBroken || this.#state !== null) return damaged("an invalid header");
    if (head.featureLevel > FEATURE_LEVEL) {
      const levels = `feature level ${head.featureLevel}, but this version supports ${FEATURE_LEVEL}`;
      return `the snapshot needs ${levels}: upgrade this node`;
    }
    if (head.clusterId === "") return damaged("no header");
    if (head.nextPeerId < 1) return damaged("an invalid header");
    this.#state = new StateStore({
      ...head,
      lookupSeed: this.#lookupSeed,
      kinds: this.#kinds,
      upward: UPWARD_CALLS,
    });
    this.#state.setNextPeerId(head.nextPeerId);
    this.#frame = null;
    return null;
  }

  #readOfMembers(state: StateStore): string | null {
    const number = this.#reader.number();
    const kind = this.#kinds.find((one) => one.number === number);
    const isKnown = kind !== undefined && kind !== NODE && kind.level <= state.featureLevel;
    return isKnown ? this.#readRecord(state, kind) : damaged("a record of an unknown kind");
  }

  #readRecord(state: StateStore, kind: RecordKind): string | null {
    const record = kind.read(this.#reader, state.featureLevel);
    const table = state.table(kind);
    const isNew = table.get(record.id) === undefined;
    if (this.#reader.isBroken || !isNew) return damaged(`an invalid ${kind.name} record`);
    table.put(record);
    return null;
  }

  #readOfJobs(state: StateStore): string | null {
    switch (this.#reader.byte()) {
      case JOB_TAGS.spec:
        this.#specs.add(state.internSpec(this.#reader.bytes()));
        return this.#reader.isBroken ? damaged("an invalid spec") : null;
      case JOB_TAGS.job:
        return this.#readJob(state);
      case JOB_TAGS.attempt:
        return this.#readAttempt(state);
      case JOB_TAGS.ordinal:
        state.skipToOrdinal(this.#reader.number());
        return null;
      default:
        return damaged("a record of an unknown kind");
    }
  }

  #readJob(state: StateStore): string | null {
    const first = readJob(this.#reader, this.#specs);
    const job = first && JOB_FIELDS.complete(first, this.#reader, state.featureLevel);
    if (job === null || this.#reader.isBroken || state.jobs.has(job.id)) {
      return damaged("an invalid job");
    }
    this.#job = state.addJob(job);
    return null;
  }

  #readAttempt(state: StateStore): string | null {
    const job = this.#job;
    const first = job && readAttempt(this.#reader, job.id);
    const attempt = first && ATTEMPT_FIELDS.complete(first, this.#reader, state.featureLevel);
    if (job === null || attempt === null || this.#reader.isBroken)
      return damaged("an invalid attempt");
    const isNew = state.attempt(attempt.id) === undefined;
    if (!isNew || attempt.number > (job.run?.attempt ?? 0)) return damaged("an invalid attempt");
    state.putAttempt(attempt);
    return null;
  }

  #readExpired(state: StateStore): string | null {
    const job = readExpired(this.#reader, state.featureLevel);
    const isNew = isJobId(job.id) && state.expired(job.id) === undefined;
    if (this.#reader.isBroken || !isNew) return damaged("an invalid expired job");
    state.rememberExpired(job);
    return null;
  }

  #readEnd(state: StateStore): string | null {
    const end = readEnd(this.#reader, state.featureLevel);
    const found = state.contents();
    if (this.#reader.isBroken || JSON.stringify(found) !== JSON.stringify(end)) {
      return damaged("records that do not match its trailer");
    }
    this.#frame = null;
    this.#isWhole = true;
    return null;
  }
}

/** Loads a whole snapshot in one call. Only for small snapshots. */
export function decodeState(bytes: Uint8Array): Result<ClusterState, string> {
  const loader = new StateLoader();
  loader.feed(bytes);
  const worked = loader.work(Number.POSITIVE_INFINITY);
  return worked.ok ? loader.loaded() : worked;
}
