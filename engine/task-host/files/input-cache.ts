import { LIMITS } from "../../model/limits.ts";
import { bootMillis } from "../lease/boot-clock.ts";
import { CachedInput } from "./cached-input.ts";

/** A smaller input is decoded about as fast as it is copied. */
const CACHED_BYTES_MIN = 1024 * 1024;
/** A member counts once more for each such part of its names, which stay in memory. */
const NAME_BYTES_PER_MEMBER = 256;
const REMEMBERED_MAX = 1_000;
const SWEEP_MILLIS = 1_000;
const WAIT_MILLIS = 100;

type Content = {
  readonly sizeBytes: number;
  readonly nameBytes: number;
  readonly chunks: AsyncIterable<Buffer>;
};

type Input<Header> = {
  /** Its blob. One id always has the same type of header. */
  readonly id: string;
  readonly storedBytes: number;
  /** Whether other attempts are known to need it, so that the first one already caches it. */
  readonly isShared: boolean;
  /** Passes on every member. Throws unless the whole input is valid. */
  readonly decode: (add: (header: Header, content: Content) => Promise<void>) => Promise<void>;
  /** Called while another attempt decodes or copies the input. It throws to stop waiting. */
  readonly onWait: () => void;
};

type Entry = {
  /** Null if the input could not be cached. */
  filled: Promise<CachedInput<unknown> | null>;
  /** Resolves when every user so far has finished. */
  released: Promise<unknown>;
  bytes: number;
  members: number;
  users: number;
  usedAtMillis: number;
};

type Use<Header> = Disposable & { readonly input: CachedInput<Header> };

/** The inputs that this node has decoded for more than one attempt (ADR-0092). */
export class InputCache {
  readonly #directory: string;
  readonly #hasFreeSpace: () => boolean;
  readonly #entries = new Map<string, Entry>();
  /** When each of the latest inputs was requested, oldest first. */
  readonly #requested = new Map<string, number>();
  #bytes = 0;
  #members = 0;
  #closingCount = 0;

  constructor(directory: string, hasFreeSpace: () => boolean) {
    this.#directory = directory;
    this.#hasFreeSpace = hasFreeSpace;
  }

  /** Includes the inputs that have been forgotten, but are still being read. */
  get bytes(): number {
    return this.#bytes;
  }

  /** False while an input is being freed, so that no task is stopped for that space. */
  get isEmpty(): boolean {
    return this.#entries.size === 0 && this.#closingCount === 0;
  }

  /**
   * Null if the caller must decode the input itself. The users of an input take turns, because they
   * share a thread: the first starts sooner, and a short job frees its copy before it reaches the disk.
   */
  async open<Header>(wanted: Input<Header>): Promise<Use<Header> | null> {
    const entry = this.#entries.get(wanted.id) ?? this.#admit(wanted);
    if (entry === null) return null;
    using use = new DisposableStack();
    const turn = entry.released.then(() => entry.filled);
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    entry.released = turn.then(() => released);
    entry.users += 1;
    use.defer(() => {
      entry.users -= 1;
      release();
    });
    while ((await Promise.race([turn, Bun.sleep(WAIT_MILLIS)])) === undefined) wanted.onWait();
    const input = (await turn) as CachedInput<Header> | null;
    if (input === null || this.#entries.get(wanted.id) !== entry) return null;
    entry.usedAtMillis = bootMillis();
    return Object.assign(use.move(), { input });
  }

  /** Forgets every input, and frees those that are not being read. Returns false if it had none. */
  async clear(): Promise<boolean> {
    const entries = [...this.#entries.values()];
    const hadAny = this.#members > 0;
    this.#entries.clear();
    for (const entry of entries) if (entry.users === 0) await this.#free(entry);
    return hadAny;
  }

  #admit<Header>(wanted: Input<Header>): Entry | null {
    const { id, storedBytes, isShared } = wanted;
    if (storedBytes < CACHED_BYTES_MIN || !(this.#noteRequest(id) || isShared)) return null;
    const fits = this.#bytes + storedBytes <= LIMITS.cachedInputBytes;
    if (!fits || this.#entries.size >= LIMITS.cachedInputs || !this.#hasFreeSpace()) return null;
    const filled = Promise.resolve(null);
    const entry: Entry = {
      filled,
      released: filled,
      bytes: 0,
      members: 0,
      users: 0,
      usedAtMillis: bootMillis(),
    };
    entry.filled = this.#fill(entry, wanted);
    this.#entries.set(id, entry);
    this.#expire(id, entry);
    return entry;
  }

  /** Returns whether the input would still be cached if the previous request had cached it. */
  #noteRequest(id: string): boolean {
    const lastMillis = this.#requested.get(id) ?? Number.NEGATIVE_INFINITY;
    this.#requested.delete(id);
    this.#requested.set(id, bootMillis());
    const [oldest = id] = this.#requested.keys();
    if (this.#requested.size > REMEMBERED_MAX) this.#requested.delete(oldest);
    return bootMillis() - lastMillis < LIMITS.cachedInputMillis;
  }

  async #fill<Header>(entry: Entry, { decode }: Input<Header>): Entry["filled"] {
    const input = await CachedInput.create<Header>(this.#directory).catch(() => null);
    if (input === null) return null;
    try {
      await decode((header, { sizeBytes, nameBytes, chunks }) => {
        this.#count(entry, sizeBytes, 1 + Math.floor(nameBytes / NAME_BYTES_PER_MEMBER));
        if (this.#bytes > LIMITS.cachedInputBytes || this.#members > LIMITS.cachedInputFiles)
          throw new Error("the cache is full");
        return input.add(header, sizeBytes, chunks);
      });
      return input;
    } catch {
      // Each attempt decodes the input itself, and reports what is wrong with it.
      this.#count(entry, -entry.bytes, -entry.members);
      await input.close();
      return null;
    }
  }

  #expire(id: string, entry: Entry): void {
    const timer = setInterval(() => {
      const isListed = this.#entries.get(id) === entry;
      const isRecent = bootMillis() - entry.usedAtMillis < LIMITS.cachedInputMillis;
      if (entry.users > 0 || (isListed && isRecent && this.#hasFreeSpace())) return;
      clearInterval(timer);
      if (isListed) this.#entries.delete(id);
      void this.#free(entry);
    }, SWEEP_MILLIS).unref();
  }

  /** Idempotent. */
  async #free(entry: Entry): Promise<void> {
    this.#closingCount += 1;
    await (await entry.filled)?.close();
    this.#closingCount -= 1;
    this.#count(entry, -entry.bytes, -entry.members);
  }

  #count(entry: Entry, bytes: number, members: number): void {
    entry.bytes += bytes;
    entry.members += members;
    this.#bytes += bytes;
    this.#members += members;
  }
}
