import type { UnixMillis } from "../../model/ids.ts";
import type { Timers } from "../../platform/timers.ts";
import type { AuditRecord } from "./audit-chain.ts";

/** A request that was denied. */
export type Denial = {
  /** `user/alice`, `node/n2`, or `nobody`. */
  readonly by: string;
  /** The team whose credential was presented. */
  readonly as?: string;
  /** The operation, such as `Jobs/SubmitJob`. */
  readonly what: string;
  readonly code: string;
};

const MINUTE_MILLIS = 60_000;
/** Callers per minute that get their own line. The rest share one. */
const CALLERS_MAX = 100;
/** Limit on the operations listed in one line. */
const NAMED_MAX = 10;

type Count = { readonly first: Denial; readonly others: Set<string>; more: number };

/**
 * Writes at most two lines per caller and minute: the first denial immediately, then a count of
 * the rest. This keeps unauthenticated callers from filling the file.
 */
export class DenialCounts {
  readonly #timers: Timers;
  readonly #add: (record: AuditRecord) => void;
  readonly #now: () => UnixMillis;
  readonly #counts = new Map<string, Count>();

  constructor(options: {
    readonly timers: Timers;
    readonly now: () => UnixMillis;
    readonly add: (record: AuditRecord) => void;
  }) {
    this.#timers = options.timers;
    this.#now = options.now;
    this.#add = options.add;
  }

  note(denial: Denial): void {
    const isNew = !this.#counts.has(denial.by);
    const by = isNew && this.#counts.size >= CALLERS_MAX ? "others" : denial.by;
    const known = this.#counts.get(by);
    if (known !== undefined) {
      known.more += 1;
      if (known.others.size < NAMED_MAX) known.others.add(denial.what);
      return;
    }
    if (this.#counts.size === 0) this.#timers.after(MINUTE_MILLIS, () => this.flush());
    const first = { ...denial, by };
    this.#counts.set(by, { first, others: new Set(), more: 0 });
    this.#write(first, 1);
  }

  /** Writes the counts and starts a new minute. */
  flush(): void {
    for (const { first, others, more } of this.#counts.values()) {
      // The others may have come with the credentials of any team, or of none.
      const { by, code } = first;
      if (more > 0) this.#write({ by, code, what: [...others].join(", ") }, more);
    }
    this.#counts.clear();
  }

  #write({ code, ...denial }: Denial, count: number): void {
    this.#add({ at: new Date(this.#now()).toISOString(), ...denial, outcome: code, count });
  }
}
