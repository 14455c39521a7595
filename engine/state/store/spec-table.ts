import type { SpecRecord } from "../cluster-state.ts";
import { priorityOf, relatesToOthers } from "../jobs/spec-codec.ts";
import { fieldsOf, SPEC_FIELD } from "../jobs/spec-wire-fields.ts";
import { projectOf } from "../quotas/project-of.ts";
import { hashBytes, hexOf } from "../snapshot/record-hash.ts";
import type { HashLanes } from "../snapshot/record-hasher.ts";
import { type Demand, readDemand } from "./demand.ts";
import { RecentMap } from "./recent-map.ts";

/** Distinct specs that are remembered: equal ones mostly arrive close together. */
const REMEMBERED_MIN = 4096;

const TRAITS = { relates: 1, notifies: 2, hasProject: 4 } as const;
/** The hash as two numbers: as text it would cost as much as the rest of the record. */
export class InternedSpec implements SpecRecord {
  readonly bytes: Uint8Array;
  readonly low: number;
  readonly high: number;
  readonly priority: number;
  /** Of `TRAITS`: one field for all, as there may be a million specs. */
  readonly #traits: number;
  /** Jobs that have it: to know how much room specs take, not when one goes. */
  users = 0;
  #demand: Demand | null = null;

  constructor(bytes: Uint8Array, { low, high }: HashLanes) {
    this.bytes = bytes;
    this.low = low;
    this.high = high;
    this.priority = priorityOf(bytes);
    this.#traits =
      (relatesToOthers(bytes) ? TRAITS.relates : 0) +
      (fieldsOf(bytes, SPEC_FIELD.notify).length > 0 ? TRAITS.notifies : 0) +
      (projectOf(bytes) !== "" ? TRAITS.hasProject : 0);
  }

  /** It waits for other jobs, is many, or has a key that one job has at a time. */
  get relates(): boolean {
    return (this.#traits & TRAITS.relates) !== 0;
  }

  /** Somebody is to be told of its end. */
  get notifies(): boolean {
    return (this.#traits & TRAITS.notifies) !== 0;
  }

  /** `project=NAME`, when it has this label: its jobs count together. Else empty. */
  get project(): string {
    return (this.#traits & TRAITS.hasProject) === 0 ? "" : projectOf(this.bytes);
  }

  get hash(): string {
    return hexOf(this);
  }

  demandOf(principal: string): Demand {
    const known = this.#demand;
    if (known !== null && (known.asks.principal === "" || known.asks.principal === principal)) {
      return known;
    }
    this.#demand = readDemand(this.bytes, principal);
    return this.#demand;
  }
}

/**
 * Equal specs share one record, as long as fewer than `REMEMBERED_MIN` others came between them:
 * an equal spec beyond that costs its bytes again, and nothing else depends on sharing. So no
 * count of users is needed to let go of a record. Mutable; owned by the state store.
 */
export class SpecTable {
  readonly #recent = new RecentMap<number, InternedSpec>(REMEMBERED_MIN);
  #last: InternedSpec | null = null;

  /** Copies the bytes when they are new: they usually are a view of a whole log entry. */
  intern(bytes: Uint8Array): InternedSpec {
    // Jobs come in rows of the same kind: comparing costs a third of hashing.
    if (this.#last === null || !isSameBytes(this.#last.bytes, bytes))
      this.#last = this.#find(bytes);
    return this.#last;
  }

  #find(bytes: Uint8Array): InternedSpec {
    const hash = hashBytes(bytes);
    const key = hash.high * 0x1_0000_0000 + (hash.low >>> 0);
    const known = this.#recent.get(key);
    // Whoever forges a collision gets a record of their own, never another one's spec.
    if (known !== undefined && isSameBytes(known.bytes, bytes)) return known;
    const record = new InternedSpec(copyOf(bytes), hash);
    this.#recent.set(key, record);
    return record;
  }
}

/** Made empty and filled: a typed array made from another one drags an ArrayBuffer along. */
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
