import { dirname, isAbsolute } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { eachJob, JOB_PARTS, mapping } from "../../engine/documents/flows/each-job.ts";
import { specBlobs } from "../../engine/model/job-fields/spec-blobs.ts";
import type { ArraySpec, JobSpec } from "../../engine/model/job-spec.ts";
import type { CommandContext } from "../cli/world.ts";
import { credentialPaths } from "../connection/connect.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { withHere } from "../jobs/submit/here.ts";
import { ignoredHint, type UploadedDirectory } from "./ignored-hint.ts";
import type { ItemList } from "./item-list.ts";
import { withItemLists } from "./items-file.ts";
import type { PackedUpload } from "./pack-upload.ts";

export type UploadContext = CommandContext & { readonly uploads: Uploads };

export type StoredItems = Pick<ArraySpec, "count" | "items" | "itemsHash">;

/** A longer list becomes a blob, because every reader of an element receives its whole spec. */
const INLINE_ITEMS_BYTES_MAX = 16 * 1024;

const HASH = /^[0-9a-f]{64}$/;

/**
 * A fixed time gives schedules and templates the same hash in every checkout. Zip cannot store
 * times before 1980.
 */
const FIXED_MILLIS = Date.UTC(1980, 1, 1);

/**
 * The uploads of one command. A spec names an upload by its hash, so each is packed first, and
 * sent only after the spec has been validated.
 */
export class Uploads {
  readonly #context: CommandContext;
  readonly #times: { readonly modifiedMillis?: number };
  readonly #hashes = new Map<string, string>();
  /** By hash: the directories, with what their ignore rules exclude. */
  readonly #directories = new Map<string, UploadedDirectory>();
  readonly #hints = new Set<string>();
  readonly #unsent = new Map<string, PackedUpload>();

  constructor(context: CommandContext, times: "own-times" | "fixed-times" = "own-times") {
    this.#context = context;
    this.#times = times === "fixed-times" ? { modifiedMillis: FIXED_MILLIS } : {};
  }

  /** The hash of a directory or archive. */
  async pack(path: string): Promise<string> {
    const known = this.#hashes.get(path);
    if (known !== undefined) return known;
    const { invocation, world } = this.#context;
    const root = dataRoot(invocation.text("data"), world.env);
    const { ca, cert } = credentialPaths(invocation, world, root);
    const { packUpload } = await import("./pack-upload.ts");
    const options = { ...this.#times, env: world.env, certificates: [ca, cert] };
    const packed = await packUpload(path, options);
    this.#hashes.set(path, packed.hash);
    this.#directories.set(packed.hash, { path, ignored: packed.listing?.ignored ?? [] });
    this.add(packed);
    return packed.hash;
  }

  /** Prints a hint, once, if a job needs something that an ignore rule keeps out of its upload. */
  noteIgnored(job: Readonly<Record<string, unknown>>): void {
    const directory = this.#directories.get(String(job["upload"]));
    const hint = directory === undefined ? null : ignoredHint(directory, job);
    if (hint === null || this.#hints.has(hint)) return;
    this.#hints.add(hint);
    this.#context.world.err(`hint: ${hint}\n`);
  }

  add(packed: PackedUpload): void {
    this.#unsent.set(packed.hash, packed);
  }

  /** The fields of an array with these items. */
  storeItems({ bytes, count }: ItemList): StoredItems {
    if (bytes.length > INLINE_ITEMS_BYTES_MAX) return this.storeItemsBlob({ bytes, count });
    return { count, items: bytes.toString().split("\0", count) };
  }

  /** Like `storeItems`, but keeps even a short list out of the spec. */
  storeItemsBlob({ bytes, count }: ItemList): StoredItems {
    const hash = Bun.SHA256.hash(bytes, "hex");
    const content = () => new Blob([bytes]).stream();
    this.add({ path: "items", hash, totalBytes: bytes.length, listing: null, bytes: content });
    return { count, items: [], itemsHash: hash };
  }

  /**
   * Resolves the paths that are relative to `file`: `here:`, `items_file:`, and `upload:`, which
   * becomes a hash.
   */
  async packDocument(
    document: SpecDocument,
    file: string,
    parts: readonly string[] = JOB_PARTS,
  ): Promise<SpecDocument> {
    const base = dirname(file);
    const withHash = async (job: Readonly<Record<string, unknown>>): Promise<unknown> => {
      const { upload: path } = job;
      if (typeof path !== "string" || path === "" || HASH.test(path)) return job;
      // Not join(): it would resolve ".." without regard to symbolic links.
      const whole = isAbsolute(path) || base === "." ? path : `${base}/${path}`;
      return { ...job, upload: await this.pack(whole) };
    };
    const withItems = await withItemLists(document.value, { file, parts, uploads: this });
    const located = await withHere(withItems, file, this.#context);
    const value = await eachJob(located, withHash, { parts });
    const noteStep = (job: Readonly<Record<string, unknown>>, path: readonly string[]): void => {
      const flow = path.slice(0, -2).reduce((outer, name) => mapping(outer)[name], value);
      this.noteIgnored({ ...mapping(mapping(flow)["defaults"]), ...job });
    };
    if (this.#directories.size > 0) await eachJob(value, noteStep, { parts });
    return { ...document, value };
  }

  /** Sends what was packed, each once; with `only`, just the blobs that this spec names. */
  async send(client: Pick<Client, "putUpload">, only?: JobSpec): Promise<void> {
    for (const [hash, packed] of this.#unsent) {
      if (only !== undefined && !specBlobs(only).includes(hash)) continue;
      const { sendUpload } = await import("./send-upload.ts");
      await sendUpload(client, packed, this.#context.world);
      this.#unsent.delete(hash);
    }
  }
}
