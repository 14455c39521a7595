import type { JobId } from "../../model/ids.ts";
import type { SpecRecord } from "../cluster-state.ts";
import { hashBytes, hexOf } from "../hash/record-hash.ts";
import type { HashLanes } from "../hash/record-hasher.ts";
import { type Placement, placementOf } from "../jobs/placement.ts";
import { dependenciesIn, nameIn } from "../jobs/spec-texts.ts";
import {
  hasField,
  numberIn,
  relatesToOthers,
  type SpecField,
  wireFields,
} from "../jobs/spec-wire-fields.ts";
import { projectOf } from "../quotas/project-of.ts";
import { blobsOf } from "../uploads/pinned-uploads.ts";
import { type Demand, readDemand } from "./demand.ts";
import { RecentMap } from "./recent-map.ts";
import { RECORD_COSTS } from "./record-costs.ts";

const TRAITS = {
  relates: 1,
  notifies: 2,
  hasProject: 4,
  hasPendingTimeout: 8,
  hasUploads: 16,
  hasCallerEnv: 32,
  hasMemoryMax: 64,
  hasArray: 128,
} as const;
/** The hash is two numbers, because a string would double the size of the record. */
export class InternedSpec implements SpecRecord {
  readonly bytes: Uint8Array;
  readonly low: number;
  readonly high: number;
  readonly priority: number;
  /** `TRAITS` bits in one field, because there can be a million specs. */
  readonly #traits: number;
  /** The number of jobs with this spec. */
  users = 0;
  #demand: Demand | null = null;

  constructor(bytes: Uint8Array, { low, high }: HashLanes) {
    this.bytes = bytes;
    this.low = low;
    this.high = high;
    this.priority = numberIn(bytes, "priority");
    this.#traits =
      (relatesToOthers(bytes) ? TRAITS.relates : 0) +
      (hasField(bytes, "array") ? TRAITS.hasArray : 0) +
      (hasField(bytes, "notify") ? TRAITS.notifies : 0) +
      (numberIn(bytes, "pendingTimeoutMillis") > 0 ? TRAITS.hasPendingTimeout : 0) +
      (numberIn(bytes, "memoryMaxBytes") > 0 ? TRAITS.hasMemoryMax : 0) +
      (hasField(bytes, "callerEnv") ? TRAITS.hasCallerEnv : 0) +
      (blobsOf(bytes).length > 0 ? TRAITS.hasUploads : 0) +
      (projectOf(bytes) !== "" ? TRAITS.hasProject : 0);
  }

  /** The job has dependencies or a concurrency key, or is an array. */
  get relates(): boolean {
    return (this.#traits & TRAITS.relates) !== 0;
  }

  get hasArray(): boolean {
    return (this.#traits & TRAITS.hasArray) !== 0;
  }

  get hasUploads(): boolean {
    return (this.#traits & TRAITS.hasUploads) !== 0;
  }

  /** The job has notifications. */
  get notifies(): boolean {
    return (this.#traits & TRAITS.notifies) !== 0;
  }

  get hasCallerEnv(): boolean {
    return (this.#traits & TRAITS.hasCallerEnv) !== 0;
  }

  get hasMemoryMax(): boolean {
    return (this.#traits & TRAITS.hasMemoryMax) !== 0;
  }

  /** 0 = no limit. */
  get pendingTimeoutMillis(): number {
    if ((this.#traits & TRAITS.hasPendingTimeout) === 0) return 0;
    return numberIn(this.bytes, "pendingTimeoutMillis");
  }

  /** `project=NAME` if the spec has that label; otherwise empty. */
  get project(): string {
    return (this.#traits & TRAITS.hasProject) === 0 ? "" : projectOf(this.bytes);
  }

  get hash(): string {
    return hexOf(this);
  }

  get name(): string {
    return nameIn(this.bytes);
  }

  get dependencyIds(): readonly JobId[] {
    return dependenciesIn(this.bytes);
  }

  get placement(): Placement {
    return placementOf(this.bytes);
  }

  numberOf(field: SpecField): number {
    return numberIn(this.bytes, field);
  }

  valuesOf(field: SpecField): readonly Uint8Array[] {
    return wireFields(this.bytes, field);
  }

  demandOf(principal: string): Demand {
    const known = this.#demand;
    if (
      known !== null &&
      (known.requirements.principal === "" || known.requirements.principal === principal)
    ) {
      return known;
    }
    this.#demand = readDemand(this.bytes, principal);
    return this.#demand;
  }
}

/**
 * Interns specs: equal specs share one record if few others arrived between
 * them. Sharing only saves memory, so a record can be forgotten at any time. Mutable; owned by the
 * state store.
 */
export class SpecTable {
  readonly #recent = new RecentMap<number, InternedSpec>("internedSpecs");
  #last: InternedSpec | null = null;
  #bytes = 0;

  /** The memory of the specs that jobs use. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Counts one job more or less that uses this spec. */
  count(spec: InternedSpec, by: 1 | -1): void {
    if (spec.users === 0 || spec.users + by === 0)
      this.#bytes += by * (RECORD_COSTS.spec + spec.bytes.length);
    spec.users += by;
    if (spec.users === 0 && this.#recent.get(keyOf(spec)) === spec)
      this.#recent.delete(keyOf(spec));
  }

  /** Copies new bytes, because they are usually a view of a whole log entry. */
  intern(bytes: Uint8Array): InternedSpec {
    // Consecutive jobs often have the same spec, and comparing is cheaper than hashing.
    if (this.#last === null || !isSameBytes(this.#last.bytes, bytes))
      this.#last = this.#find(bytes);
    return this.#last;
  }

  #find(bytes: Uint8Array): InternedSpec {
    const hash = hashBytes(bytes);
    const key = keyOf(hash);
    const known = this.#recent.get(key);
    // A forged hash collision gets its own record, never another job's spec.
    if (known !== undefined && isSameBytes(known.bytes, bytes)) return known;
    const record = new InternedSpec(copyOf(bytes), hash);
    this.#recent.set(key, record);
    return record;
  }
}

const keyOf = ({ low, high }: HashLanes): number => high * 0x1_0000_0000 + (low >>> 0);

/**
 * Allocated and then filled: constructing from another typed array also allocates an ArrayBuffer.
 */
function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(bytes.length);
  copy.set(bytes);
  return copy;
}

export function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
