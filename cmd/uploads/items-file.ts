import { dirname, isAbsolute } from "node:path";
import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { eachJob } from "../../engine/documents/flows/each-job.ts";
import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import { type ArraySpec, SPEC_BYTES_MAX } from "../../engine/model/job-spec.ts";
import { describeSystemError } from "../cli/fs-failure.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { failureAt, inputName, locationOf } from "../jobs/submit/locate-error.ts";
import { createItemList, type ItemList, readItems } from "./item-list.ts";

type Fields = Readonly<Record<string, unknown>>;

type StoreItems = (list: ItemList) => Pick<ArraySpec, "count" | "items" | "itemsHash">;

type Options = {
  /** The document's path, to which an `items_file` is relative. */
  readonly file: string;
  readonly parts: readonly string[];
  readonly uploads: Readonly<Record<"storeItems" | "storeItemsBlob", StoreItems>>;
};

/** Replaces each `items_file`, and each list of `items` that is too large for a spec. */
export function withItemLists(document: SpecDocument, options: Options): Promise<unknown> {
  const change = async (job: Fields, path: readonly string[]): Promise<Fields> => {
    const { array } = job;
    if (!isMapping(array)) return job;
    const inFile = await listInFile(array, options.file).catch((failure: unknown) => {
      throw failureAt(
        locationOf(document, [...path, "array", "items_file"], inputName(options.file)),
        failure,
      );
    });
    const list = inFile ?? largeList(array);
    if (list === null) return job;
    const { items_file: _, items: __, ...rest } = array;
    // In the document, `${name}` in a line of the file would be read as a placeholder.
    const { count, items, itemsHash } = list.bytes.includes("${")
      ? options.uploads.storeItemsBlob(list)
      : options.uploads.storeItems(list);
    const stored = itemsHash === undefined ? { items } : { count, items_hash: itemsHash };
    return { ...job, array: { ...stored, ...rest } };
  };
  return eachJob(document.value, change, { parts: options.parts });
}

async function listInFile(array: Fields, file: string): Promise<ItemList | null> {
  const name = array["items_file"];
  if (name === undefined) return null;
  const invalid = (problem: string, hint: string) => nlFailure("invalid_spec", problem, hint);
  if (typeof name !== "string" || name === "") throw invalid("must be a path", "items_file: a.txt");
  const other = ["count", "items", "items_hash"].find((field) => field in array);
  if (other !== undefined) throw invalid(`cannot be used with ${other}`, "remove one of them");
  const path = isAbsolute(name) ? name : `${dirname(file)}/${name}`;
  const list = await readItems(readFileChunks(path), { name, endsWithNul: false }).catch(
    (cause) => {
      if (cause instanceof NlFailure) throw cause;
      throw invalid(`cannot read ${name}: ${describeSystemError(cause)}`, "check the path");
    },
  );
  if (list.count === 0) throw invalid(`${name} is empty`, "write one item per line");
  return list;
}

async function* readFileChunks(path: string): AsyncGenerator<Uint8Array> {
  yield* Bun.file(path).stream();
}

/** A list that the parser must check, or in which a parameter may be filled in, stays as it is. */
function largeList({ items, items_hash }: Fields): ItemList | null {
  const isPlain = (item: unknown): item is string =>
    typeof item === "string" && item.isWellFormed() && !/\0|\$\{/.test(item);
  if (items_hash !== undefined || !Array.isArray(items) || !items.every(isPlain)) return null;
  const list = createItemList(items);
  // In a spec, each item takes at least one byte more than in a blob.
  return list.bytes.length + list.count > SPEC_BYTES_MAX ? list : null;
}
