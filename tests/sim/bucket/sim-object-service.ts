import { READ_BYTES_MAX } from "../../../engine/model/blobs/store-limits.ts";
import { objectName, parentUrl } from "../../../engine/model/node/object-store-settings.ts";
import type { ObjectStorage } from "../../../engine/platform/blob-store.ts";
import type { Timers } from "../../../engine/platform/timers.ts";
import type { SimRandom } from "../world/sim-random.ts";

type Options = {
  readonly random: SimRandom;
  /** Called outside of any promise, which would swallow the error of a checker. */
  readonly onWrite: (url: string) => void;
  readonly onRemove: (url: string) => void;
};

const SLOW_CHANCE = 0.05;
const PAGE_OBJECTS = 16;
const ZEROS = new Uint8Array(READ_BYTES_MAX);

/** Simulated blobs have a size but no content. */
export const zeroSlice = (sizeBytes: number, range: { offset: number; length: number }) => ({
  sizeBytes,
  data: ZEROS.subarray(0, Math.max(0, Math.min(range.length, sizeBytes - range.offset))),
});

/** An S3 service. A request may fail before or after it has taken effect. */
export class SimObjectService {
  /** Sizes, by URL. */
  readonly objects = new Map<string, number>();
  /** Buckets that do not exist, or that the keys have no access to. */
  readonly deniedBuckets = new Set<string>();
  /** The objects that a fault has deleted since they were last written. */
  readonly lost = new Set<string>();
  errorChance = 0;
  /** Only the objects of probes have content. */
  readonly #probes = new Map<string, Uint8Array>();
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  isDenied(url: string): boolean {
    return this.deniedBuckets.has(url.split("/")[2] ?? "");
  }

  lose(url: string): void {
    this.objects.delete(url);
    this.lost.add(url);
  }

  urlsIn(directory: string): readonly string[] {
    return [...this.objects.keys()].filter((url) => parentUrl(url) === directory).sort();
  }

  /** The port for one life of a server. */
  connect(timers: Timers): ObjectStorage {
    const { onWrite, onRemove } = this.#options;
    const { objects, lost } = this;
    const probes = this.#probes;
    const request = <T>(url: string, serve: () => T) => this.#request(timers, url, serve);
    const page = (directory: string, after: string) =>
      request(directory, () =>
        this.urlsIn(directory)
          .filter((url) => url > after)
          .slice(0, PAGE_OBJECTS)
          .map((url) => ({ url, sizeBytes: objects.get(url) ?? 0 })),
      );
    return {
      read: (url, range) =>
        request(url, () => {
          const sizeBytes = objects.get(url);
          if (sizeBytes === undefined) return null;
          const data = probes.get(url)?.subarray(range.offset, range.offset + range.length);
          return data === undefined ? zeroSlice(sizeBytes, range) : { sizeBytes, data };
        }),
      async write(url, chunks) {
        const content = await Array.fromAsync(chunks);
        const sizeBytes = content.reduce((sum, { length }) => sum + length, 0);
        await request(url, () => {
          if (objectName(url).startsWith("probe")) probes.set(url, Buffer.concat(content));
          objects.set(url, sizeBytes);
          lost.delete(url);
          onWrite(url);
        });
      },
      remove: (url) =>
        request(url, () => {
          if (objects.delete(url)) onRemove(url);
        }),
      async *list(directory) {
        for (let after: string | undefined = ""; after !== undefined;) {
          const listed = await page(directory, after);
          yield* listed;
          after = listed[PAGE_OBJECTS - 1]?.url;
        }
      },
    };
  }

  #request<T>(timers: Timers, url: string, serve: () => T): Promise<T> {
    const { random } = this.#options;
    const delay = (): number => random.between(0.5, random.chance(SLOW_CHANCE) ? 100 : 5);
    return new Promise((resolve, reject) => {
      timers.after(delay(), () => {
        if (this.isDenied(url)) return reject(new Error(`${url}: AccessDenied`));
        if (random.chance(this.errorChance)) return reject(new Error(`${url}: SlowDown`));
        const value = serve();
        const isLost = random.chance(this.errorChance);
        timers.after(delay(), () => (isLost ? reject(new Error("no response")) : resolve(value)));
      });
    });
  }
}
