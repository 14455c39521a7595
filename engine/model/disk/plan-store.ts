import { Heap } from "../../lib/collections/heap.ts";
import { KEPT_SHARE, keptBytes, sum, unprotectedKept } from "./kept-order.ts";
import { recentArtifacts } from "./new-artifacts.ts";
import type { Store, StoreItem, StoreLimit, StoreUser } from "./store-items.ts";

/**
 * Chooses the blobs that a node gives up when its store exceeds the limit, or its disk is low.
 *
 * - No step of the order is used while an earlier one could free enough.
 * - Needed data, protected kept data and the node's newest artifacts are never taken.
 * - A user who has only needed data left is held back. Other users lose nothing for that data.
 * - A low disk costs only ordinary data, and only if deleting it ends the shortage.
 * - A lack of inodes costs only items that have a file of their own, one for each inode.
 * - Newest artifacts that cannot fit within the limit displace nothing. They are deleted later.
 *
 * For example, a store is 25 MiB over its limit. It has a redundant copy of 10 MiB. Ann has ordinary
 * items of 2, 20 and 30 MiB, oldest first, and Bob has one of 15 MiB. The plan drops the copy, so
 * 15 MiB are still lacking. Ann stores the most, so it takes her items of 2 and 20 MiB. The second
 * is enough by itself, so the first is put back.
 */

export type StoreReading = StoreLimit & {
  readonly now: number;
  /** How far the items are over the limit. */
  readonly excessBytes: number;
  /** How much a disk that has been low for a while lacks until the node accepts jobs again. */
  readonly lackingDiskBytes: number;
  readonly lackingInodes?: number;
};

export type StorePlan<Item> = {
  readonly redundant: readonly Item[];
  /** The copies to give up for good, in order. */
  readonly taken: readonly Item[];
  /** The users whose needed data keeps the store over its limit, sorted. */
  readonly heldBack: readonly string[];
};

/** Limit on the redundant copies of one decision. The next one continues. */
const REDUNDANT_MAX = 250;
/** Limit on the items among which one decision chooses. */
const CANDIDATES_MAX = 10_000;

/**
 * Decides what a store gives up, the least valuable bytes first (ADR-0104): redundant copies,
 * ordinary data of the largest user, unprotected kept data, and new results. Only the first two are
 * given up for a low disk, because another program may have filled it.
 */
export function planStore<Item extends StoreItem>(
  reading: StoreReading,
  store: Store<Item>,
): StorePlan<Item> {
  const plan = planForBytes(reading, store);
  const { lackingInodes = 0 } = reading;
  // What is given up for bytes frees inodes too, so the next reading decides about the rest.
  if (lackingInodes === 0 || plan.redundant.length + plan.taken.length > 0) return plan;
  return { ...plan, ...new Draft(reading, store).chooseFiles(lackingInodes) };
}

function planForBytes<Item extends StoreItem>(
  reading: StoreReading,
  store: Store<Item>,
): StorePlan<Item> {
  const overLimit = (): StorePlan<Item> => new Draft(reading, store).planForLimit();
  const draft = new Draft(reading, store);
  if (reading.lackingDiskBytes <= draft.removableExcessBytes) return draft.planForLimit();
  const plan = draft.planForDisk();
  // Otherwise the node would lose its data and still take no jobs.
  return draft.endsShortage ? plan : { ...overLimit(), redundant: plan.redundant };
}

/** The schedules that will lose data when the store is full, sorted. */
export function schedulesAtRisk<Item extends StoreItem>(
  reading: StoreLimit & { readonly now: number },
  store: Store<Item>,
): readonly string[] {
  const { pinnedId } = recentArtifacts(store, reading, reading.now);
  const exposed = unprotectedKept(store, reading.limitBytes, { dropped: new Set(), pinnedId });
  const losses = exposed.filter(({ item }) => !store.isSafe(item));
  return [...new Set(losses.map(({ schedule }) => schedule))].sort();
}

/** One user's turn: what is left of the ordinary data, and the items that could be taken next. */
type Share<Item> = {
  readonly user: StoreUser<Item>;
  bytes: number;
  readonly candidates: Iterator<Item>;
};

class Draft<Item extends StoreItem> {
  readonly #reading: StoreReading;
  readonly #store: Store<Item>;
  readonly #recent: ReadonlyMap<string, Item>;
  readonly #pinnedId: string | undefined;
  readonly #oversized: Item | undefined;
  readonly #redundant = new Map<string, Item>();
  readonly #taken = new Set<Item>();
  readonly #heldBack: string[] = [];
  /** Negative when more than enough is chosen. */
  #lackingBytes = 0;
  /**
   * The needed data of users who have nothing else to give up. It stays on the disk, but it is
   * subtracted from `#lackingBytes`, so that other users lose no data because of it.
   */
  #exemptBytes = 0;

  constructor(reading: StoreReading, store: Store<Item>) {
    this.#reading = reading;
    this.#store = store;
    const { ordinary, pinnedId, oversized } = recentArtifacts(store, reading, reading.now);
    this.#recent = new Map(ordinary.map((item) => [item.id, item]));
    this.#pinnedId = pinnedId;
    this.#oversized = oversized;
  }

  planForLimit(): StorePlan<Item> {
    this.#lackingBytes = this.#reading.excessBytes;
    this.#dropRedundant();
    this.#discountOversized();
    this.#takeOrdinary();
    this.#takeKept();
    this.#takeRecent();
    return this.#finish();
  }

  planForDisk(): StorePlan<Item> {
    this.#lackingBytes = this.#reading.lackingDiskBytes;
    this.#dropRedundant();
    this.#takeOrdinary();
    return this.#finish();
  }

  /** No ordinary data is taken unless that frees all of the inodes. */
  chooseFiles(inodes: number): Omit<StorePlan<Item>, "heldBack"> {
    const copies = Iterator.from(this.#store.redundant()).filter(({ freesInode }) => freesInode);
    const redundant = copies.take(Math.min(inodes, REDUNDANT_MAX)).toArray();
    for (const item of redundant) this.#redundant.set(item.id, item);
    const wantedCount = this.#isFull ? 0 : inodes - redundant.length;
    const taken: Item[] = [];
    for (const next of this.#largestUsersFirst()) {
      if (taken.length === wantedCount || "principal" in next) break;
      if (next.freesInode) taken.push(next);
    }
    return { redundant, taken: taken.length === wantedCount ? taken : [] };
  }

  get removableExcessBytes(): number {
    return Math.max(0, this.#reading.excessBytes - (this.#oversized?.bytes ?? 0));
  }

  get endsShortage(): boolean {
    const mayEnd = this.#isFull || this.#lackingBytes + this.#exemptBytes <= 0;
    return mayEnd && this.#canFreeDisk();
  }

  get #isFull(): boolean {
    return this.#redundant.size === REDUNDANT_MAX || this.#taken.size === CANDIDATES_MAX;
  }

  get #wantsMore(): boolean {
    return this.#lackingBytes > 0 && !this.#isFull;
  }

  #take(item: Item): void {
    this.#taken.add(item);
    this.#lackingBytes -= item.freedBytes;
  }

  #dropRedundant(): void {
    if (!this.#wantsMore) return;
    for (const item of this.#store.redundant()) {
      this.#redundant.set(item.id, item);
      this.#lackingBytes -= item.bytes;
      if (!this.#wantsMore) return;
    }
  }

  /** Only the deletion of these artifacts can end the excess, so any other would be in vain. */
  #discountOversized(): void {
    const item = this.#oversized;
    if (item !== undefined && !this.#redundant.has(item.id)) this.#lackingBytes -= item.bytes;
  }

  #takeOrdinary(): void {
    if (!this.#wantsMore) return;
    for (const next of this.#largestUsersFirst()) {
      if ("principal" in next) this.#exempt(next);
      else this.#take(next);
      if (!this.#wantsMore) return;
    }
  }

  #takeKept(): void {
    if (!this.#wantsMore) return;
    const spared = { dropped: this.#redundant, pinnedId: this.#pinnedId };
    for (const { item } of unprotectedKept(this.#store, this.#reading.limitBytes, spared)) {
      this.#take(item);
      if (!this.#wantsMore) return;
    }
  }

  #takeRecent(): void {
    for (const item of this.#recent.values()) {
      const mayTake = item.id !== this.#pinnedId && !this.#redundant.has(item.id);
      if (mayTake && this.#wantsMore) this.#take(item);
    }
  }

  /** Yields a user when it stores the most, but has nothing left to give up. */
  *#largestUsersFirst(): Generator<Item | StoreUser<Item>> {
    const shares = new Heap<Share<Item>>(
      storesMore,
      this.#store.users.map((user) => this.#share(user)),
    );
    for (let share = shares.pop(); share !== undefined; share = shares.pop()) {
      const { done, value: item } = share.candidates.next();
      if (done === true) {
        yield share.user;
        continue;
      }
      if (!this.#recent.has(item.id)) yield item;
      share.bytes -= item.freedBytes;
      shares.push(share);
    }
  }

  #share(user: StoreUser<Item>): Share<Item> {
    const isOwn = ({ owner, isKept }: Item): boolean => owner === user.principal && !isKept;
    const dropped = [...this.#redundant.values()].filter(isOwn);
    const candidates = Iterator.from(user.ordinary()).filter(
      ({ id, claim }) => claim === "none" && !this.#redundant.has(id),
    );
    return { user, bytes: user.ordinaryBytes - sum(dropped, ({ bytes }) => bytes), candidates };
  }

  /** Subtracts what this user cannot give up from the shortage, to spare other users' data. */
  #exempt({ principal, ordinary, schedules }: StoreUser<Item>): void {
    const kept = schedules.flatMap(({ runs }) => runs.flatMap((run) => [...run.items()]));
    const held = [...ordinary(), ...kept].filter(({ id }) => !this.#redundant.has(id));
    const { copying = [], needed = [] } = Object.groupBy(held, ({ claim }) => claim);
    this.#lackingBytes -= sum(copying, ({ bytes }) => bytes);
    if (this.#lackingBytes <= 0) return;
    const neededBytes = sum(needed, ({ bytes }) => bytes);
    this.#lackingBytes -= neededBytes;
    this.#exemptBytes += neededBytes;
    // Uploads have a limit of their own.
    if (needed.some(({ isArtifacts }) => isArtifacts) && this.#causesShortage(neededBytes))
      this.#heldBack.push(principal);
  }

  /** A few small files must not stop their owner's jobs on a store that kept runs have filled. */
  #causesShortage(neededBytes: number): boolean {
    const { limitBytes } = this.#reading;
    const sparedBytes =
      keptBytes(this.#store) + sum([...this.#recent.values()], ({ bytes }) => bytes);
    return neededBytes >= Math.min((1 - KEPT_SHARE) * limitBytes, sparedBytes);
  }

  /** Plays through the decisions that would follow, until the largest user has nothing to give. */
  #canFreeDisk(): boolean {
    let lackingBytes = this.#reading.lackingDiskBytes;
    for (const { diskBytes } of this.#redundant.values()) lackingBytes -= diskBytes;
    for (const next of this.#largestUsersFirst()) {
      if (lackingBytes <= 0 || "principal" in next) break;
      lackingBytes -= next.diskBytes;
    }
    return lackingBytes <= 0;
  }

  #finish(): StorePlan<Item> {
    this.#returnSurplus();
    const redundant = [...this.#redundant.values()];
    return { redundant, taken: [...this.#taken], heldBack: this.#heldBack.sort() };
  }

  /** Returns the items that a larger one, chosen after them, has made it unnecessary to take. */
  #returnSurplus(): void {
    const returnIfSurplus = (item: Item): void => {
      if (this.#lackingBytes + item.freedBytes > 0) return;
      this.#taken.delete(item);
      this.#lackingBytes += item.freedBytes;
    };
    const returnSome = (items: readonly Item[]): void => {
      for (const item of items) if (!isCut(item)) returnIfSurplus(item);
      const left = items.filter((item) => this.#taken.has(item));
      if (left.every(isCut)) left.forEach(returnIfSurplus);
    };
    const isValued = ({ id, isKept }: Item): boolean => isKept || this.#recent.has(id);
    const lastFirst = [...this.#taken].reverse();
    returnSome(lastFirst.filter(isValued));
    // No ordinary data outlasts kept data, unless that is too large for any store of this size.
    const isKeptLost = this.#taken
      .values()
      .some(({ isKept, bytes }) => isKept && bytes <= this.#reading.limitBytes);
    if (!isKeptLost) returnSome(lastFirst.filter((item) => !isValued(item)));
  }
}

const storesMore = <Item>(a: Share<Item>, b: Share<Item>): boolean =>
  a.bytes === b.bytes ? a.user.principal < b.user.principal : a.bytes > b.bytes;

const isCut = ({ bytes, freedBytes }: StoreItem): boolean => freedBytes < bytes;
