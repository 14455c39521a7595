import { Heap } from "../../lib/heap.ts";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import { BUNDLED_BYTES_MAX, bytesOnDisk } from "../../model/blobs/store-limits.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId, NodeId, UnixMillis } from "../../model/ids.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { BlobLifetime } from "../../state/blobs/blob-lifetime.ts";
import { type OtherCopies, otherCopies } from "../../state/blobs/other-copies.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { evictionOrder } from "../retention/eviction-order.ts";
import {
  type Holdings,
  isLargeOutput,
  jobOfBlob,
  type SourceHoldings,
  type UserHoldings,
} from "./holdings.ts";

export type TrimInput = {
  readonly view: ClusterView;
  readonly now: UnixMillis;
  readonly suspects: ReadonlySet<NodeId>;
  readonly holdings: Holdings;
  /** How far the holdings are over the limit of the store. */
  readonly excessBytes: number;
  /** How much the disk lacks until the node accepts jobs again. */
  readonly lackingDiskBytes: number;
  /** Whether the blob waits for its admission, or for a second copy that a holder can make now. */
  readonly isCopyDue: (blob: BlobRecord) => boolean;
  /** The free capacity of the other servers that take copies. */
  readonly spareBytes: ReadonlyMap<NodeId, number>;
  /** The blobs that an earlier decision is moving. */
  readonly moving: Pick<ReadonlySet<BlobId>, "has">;
  /** False for a blob that other servers have failed to copy. */
  readonly mayMove: (blob: BlobRecord) => boolean;
};

export type Move = { readonly blob: BlobRecord; readonly target: NodeId };

export type Trimming = {
  /** Copies that object storage or two other nodes also have. */
  readonly redundant: readonly BlobRecord[];
  /** Copies to give up for good. Of a large output, the head and tail stay. */
  readonly trimmed: readonly BlobRecord[];
  /** Last copies that another server has space for. They stay until it has them. */
  readonly moves: readonly Move[];
  /** The users whose needed data stays in place of what is lacking, sorted. */
  readonly heldBack: readonly string[];
};

/** Limit on each list of a decision. The next one continues. */
const TRIMMED_MAX = 250;
/** Limit on the blobs among which one decision chooses. */
const CANDIDATES_MAX = 10_000;
/** The head and tail of one stream. If both streams are large, the next decision frees the rest. */
const EXCERPT_BYTES = 128 * 1024;

/**
 * Decides what a node that is short of space gives up (ADR-0046): redundant copies first, and then
 * data of the user who stores the most, in `evictionOrder`. Each source gives up the middle of its
 * large output, and then its oldest data.
 */
export function chooseTrimmed(input: TrimInput): Trimming {
  const { excessBytes, lackingDiskBytes } = input;
  if (lackingDiskBytes > excessBytes) {
    const draft = new Draft(input, lackingDiskBytes);
    // If something else has filled the disk, the node would lose its data and still take no jobs.
    if (draft.endsShortage) return draft.trimming();
    return { ...new Draft(input, excessBytes).trimming(), redundant: draft.trimming().redundant };
  }
  return new Draft(input, excessBytes).trimming();
}

/** What all decisions together will take from a store over its limit, once these jobs have finished. */
export function forecastTrimmed(
  store: Pick<TrimInput, "view" | "now" | "suspects" | "holdings" | "excessBytes">,
  finishing: ReadonlySet<JobId>,
): ReadonlySet<BlobRecord> {
  const input: TrimInput = {
    ...store,
    lackingDiskBytes: 0,
    isCopyDue: () => false,
    spareBytes: new Map(),
    moving: new Set(),
    mayMove: () => false,
  };
  return new Draft(input, store.excessBytes, { finishing }).taken;
}

type Forecast = { readonly finishing: ReadonlySet<JobId> };

/** One user's turn: what is left of the holdings, and the blobs that could be taken next. */
type Share = {
  readonly principal: string;
  bytes: number;
  readonly candidates: Iterator<BlobRecord>;
  /** What has been passed over so far. */
  readonly spared: { neededBytes: number; copyingBytes: number; isInput: boolean };
};

class Draft {
  readonly #input: TrimInput;
  readonly #isForecast: boolean;
  readonly #lifetime: BlobLifetime;
  readonly #redundant = new Set<BlobRecord>();
  readonly #taken = new Set<BlobRecord>();
  readonly #heldBack: string[] = [];
  /** Negative when more than enough is chosen. */
  #lackingBytes: number;
  /** Needed data that counts as freed, so that nothing is deleted in its place. */
  #exemptBytes = 0;

  constructor(input: TrimInput, lackingBytes: number, forecast?: Forecast) {
    this.#isForecast = forecast !== undefined;
    this.#input = input;
    this.#lifetime = new BlobLifetime(input.view, input.now, forecast?.finishing);
    this.#lackingBytes = lackingBytes;
    this.#dropRedundant((blob) => !this.#lifetime.isNeeded(blob));
    // A job can fetch files again. A needed upload stays, because its node records who has sent it.
    if (input.view.featureLevel >= V1_LEVEL)
      this.#dropRedundant(({ content }) => content === "files");
    if (this.#wantsMore) this.#takeFromLargestUsers();
    this.#keepSurplus();
  }

  get taken(): ReadonlySet<BlobRecord> {
    return this.#taken;
  }

  get endsShortage(): boolean {
    const mayEnd = this.#isFull || this.#lackingBytes + this.#exemptBytes <= 0;
    return mayEnd && this.#canFreeDisk();
  }

  trimming(): Trimming {
    const spareBytes = new Map(this.#input.spareBytes);
    const trimmed: BlobRecord[] = [];
    const moves: Move[] = [];
    for (const blob of this.#taken.values().take(TRIMMED_MAX)) {
      const isLast = this.#otherCopies(blob) !== "one";
      if (isLast && this.#input.moving.has(blob.id)) continue;
      const target =
        isLast && this.#input.mayMove(blob) ? reserveSpace(spareBytes, blob) : undefined;
      if (target === undefined) trimmed.push(blob);
      else moves.push({ blob, target });
    }
    return { redundant: [...this.#redundant], trimmed, moves, heldBack: this.#heldBack.sort() };
  }

  get #isFull(): boolean {
    if (this.#isForecast) return false;
    return this.#redundant.size === TRIMMED_MAX || this.#taken.size === CANDIDATES_MAX;
  }

  get #wantsMore(): boolean {
    return this.#lackingBytes > 0 && !this.#isFull;
  }

  /**
   * Plays through the decisions that would follow, which stop when the largest user has only needed
   * data left. It counts no whole block for a blob that may be bundled.
   */
  #canFreeDisk(): boolean {
    const { view, holdings } = this.#input;
    const bundledBytesMax = view.featureLevel >= V1_LEVEL ? BUNDLED_BYTES_MAX : 0;
    const diskBytes = ({ sizeBytes }: BlobRecord): number =>
      sizeBytes <= bundledBytesMax ? sizeBytes : bytesOnDisk(sizeBytes);
    const mayTake = (blob: BlobRecord): boolean =>
      !this.#redundant.has(blob) && !this.#lifetime.isNeeded(blob);
    const shares = new Heap<Share>(
      storesMore,
      [...holdings.users()].map((user) => ({
        ...this.#share(user),
        candidates: user.blobs.values().filter(mayTake),
      })),
    );
    let lackingBytes = this.#input.lackingDiskBytes;
    for (const blob of this.#redundant) lackingBytes -= diskBytes(blob);
    while (lackingBytes > 0) {
      const share = shares.pop();
      const blob: BlobRecord | undefined = share?.candidates.next().value;
      if (share === undefined || blob === undefined) return false;
      lackingBytes -= diskBytes(blob);
      share.bytes -= bytesOnDisk(blob.sizeBytes);
      shares.push(share);
    }
    return true;
  }

  #dropRedundant(mayDrop: (blob: BlobRecord) => boolean): void {
    for (const blob of this.#input.holdings.replicated()) {
      if (!this.#wantsMore) return;
      if (this.#redundant.has(blob) || this.#otherCopies(blob) !== "enough" || !mayDrop(blob))
        continue;
      this.#redundant.add(blob);
      this.#lackingBytes -= bytesOnDisk(blob.sizeBytes);
    }
  }

  #takeFromLargestUsers(): void {
    const shares = new Heap<Share>(
      storesMore,
      [...this.#input.holdings.users()].map((user) => this.#share(user)),
    );
    for (let share = shares.pop(); share !== undefined && this.#wantsMore; share = shares.pop()) {
      const { done, value: blob } = share.candidates.next();
      if (done === true) {
        this.#exempt(share);
        continue;
      }
      this.#taken.add(blob);
      this.#lackingBytes -= freedBytes(blob);
      share.bytes -= freedBytes(blob);
      shares.push(share);
    }
  }

  #share(user: Readonly<UserHoldings>): Share {
    let { bytes } = user;
    for (const { id, sizeBytes } of this.#redundant) {
      if (user.blobs.has(id)) bytes -= bytesOnDisk(sizeBytes);
    }
    const spared = { neededBytes: 0, copyingBytes: 0, isInput: false };
    return { principal: user.principal, bytes, spared, candidates: this.#candidates(user, spared) };
  }

  *#candidates(user: Readonly<UserHoldings>, spared: Share["spared"]): Generator<BlobRecord> {
    for (const blob of trimmingOrder(this.#input.view, user)) {
      if (this.#redundant.has(blob)) continue;
      if (this.#input.isCopyDue(blob)) spared.copyingBytes += bytesOnDisk(blob.sizeBytes);
      else if (!this.#lifetime.isNeeded(blob)) yield blob;
      else {
        spared.neededBytes += bytesOnDisk(blob.sizeBytes);
        spared.isInput ||= blob.content === "files";
      }
    }
  }

  /** The largest user has only spared data left, for which no other user pays. */
  #exempt({ principal, spared }: Share): void {
    this.#lackingBytes -= spared.copyingBytes;
    if (this.#lackingBytes <= 0) return;
    this.#lackingBytes -= spared.neededBytes;
    this.#exemptBytes += spared.neededBytes;
    // Uploads have a limit of their own.
    if (spared.isInput) this.#heldBack.push(principal);
  }

  /** Keeps the blobs that a larger one, chosen after them, has made it unnecessary to take. */
  #keepSurplus(): void {
    const newestFirst = [...this.#taken].reverse();
    const keepIfSurplus = (blob: BlobRecord): void => {
      if (this.#lackingBytes + freedBytes(blob) > 0) return;
      this.#taken.delete(blob);
      this.#lackingBytes += freedBytes(blob);
    };
    for (const blob of newestFirst) if (!isLargeOutput(blob)) keepIfSurplus(blob);
    if (this.#taken.values().every(isLargeOutput))
      [...this.#taken].reverse().forEach(keepIfSurplus);
  }

  #otherCopies(blob: BlobRecord): OtherCopies {
    const { view, holdings, suspects } = this.#input;
    return otherCopies(view, blob, { holder: holdings.holder, suspects });
  }
}

const storesMore = (a: Share, b: Share): boolean =>
  a.bytes === b.bytes ? a.principal < b.principal : a.bytes > b.bytes;

function trimmingOrder(view: ClusterView, user: Readonly<UserHoldings>): Iterable<BlobRecord> {
  const groups = [...user.sources.values()].map((part) => ({
    source: part.source,
    size: part.bytes,
    items: () => largeOutputsFirst(part),
  }));
  return evictionOrder(view, {
    groups,
    sizeOf: freedBytes,
    jobOf: (blob) => jobOfBlob(view, blob),
  });
}

function* largeOutputsFirst(part: Readonly<SourceHoldings>): Generator<BlobRecord> {
  yield* part.largeOutputs.values();
  yield* part.blobs.values().filter((blob) => !isLargeOutput(blob));
}

const freedBytes = (blob: BlobRecord): number =>
  bytesOnDisk(blob.sizeBytes) - (isLargeOutput(blob) ? EXCERPT_BYTES : 0);

/** Takes space for the blob from the first server that has enough, and returns that server. */
export function reserveSpace(
  spareBytes: Map<NodeId, number>,
  blob: BlobRecord,
): NodeId | undefined {
  for (const [target, bytes] of spareBytes) {
    const leftBytes = bytes - bytesOnDisk(blob.sizeBytes);
    if (leftBytes < 0 || blob.holders.includes(target)) continue;
    spareBytes.set(target, leftBytes);
    return target;
  }
  return undefined;
}
