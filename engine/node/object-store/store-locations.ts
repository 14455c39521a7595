import { dataDirectory, objectName, parentUrl } from "../../model/node/object-store-settings.ts";
import type { ObjectStorage } from "../../platform/blob-store.ts";
import { objectStoreOf } from "../../state/blobs/object-store.ts";
import { errorText, otherServers, type StoreContext } from "./store-context.ts";

/** `settingError`: why the location of the server's own setting was passed over. */
export type Choice = { readonly location: string; readonly settingError: string };

const PROBE_CONTENT = new TextEncoder().encode("nl reads back this text\n");

/**
 * The locations that a server with the setting `url` may write to, best first. The cluster moves
 * only if more servers specify the new URL than the current one, so leader changes do not move it
 * back and forth. `newName` is for a cluster that has no directory yet.
 */
export function candidateLocations(
  context: StoreContext,
  url: string,
  newName: string,
): readonly string[] {
  const current = objectStoreOf(context.replica.view)?.location ?? "";
  if (current === "") return [`${url}/${newName}`];
  const settings = [url, ...otherServers(context).map(({ store }) => store)];
  const votes = (one: string): number => settings.filter((setting) => setting === one).length;
  const isMoving = votes(url) > votes(parentUrl(current));
  return isMoving ? [`${url}/${objectName(current)}`, current] : [current];
}

/** The first candidate that works. Throws the error of the best one if none does. */
export async function chooseLocation(
  storage: ObjectStorage,
  candidates: readonly string[],
  nodeId: string,
): Promise<Choice> {
  let settingError = "";
  for (const location of candidates) {
    try {
      await probe(storage, location, nodeId);
      return { location, settingError };
    } catch (error) {
      settingError ||= errorText(error);
    }
  }
  throw new Error(settingError);
}

/**
 * The former locations after a move to `location`. They include copies of the earlier directories
 * next to the new one, which is where a replica of the bucket has them.
 */
export async function formerLocationsAfterMove(
  storage: ObjectStorage,
  location: string,
  earlier: readonly string[],
): Promise<readonly string[]> {
  const copies: string[] = [];
  for (const name of new Set(earlier.map(objectName))) {
    const copy = `${parentUrl(location)}/${name}`;
    if (await hasObjects(storage, copy)) copies.push(copy);
  }
  return [...new Set([...copies, ...earlier])].filter((one) => one !== location);
}

/**
 * Throws unless objects can be written, read in ranges, deleted and listed. Each server has an
 * object of its own, because several may test one location at the same time.
 */
export async function probe(
  storage: ObjectStorage,
  location: string,
  nodeId: string,
): Promise<void> {
  const url = `${probeUrl(location)}-${nodeId}`;
  const chunks = async function* () {
    yield PROBE_CONTENT;
  };
  await storage.write(url, chunks(), PROBE_CONTENT.length);
  try {
    const offset = PROBE_CONTENT.length / 2;
    await readBack(storage, url, { offset, data: PROBE_CONTENT.subarray(offset) });
  } finally {
    await storage.remove(url);
  }
  await hasObjects(storage, location);
}

/** Throws unless the object has `data` at `offset`, and ends there. */
export async function readBack(
  storage: ObjectStorage,
  url: string,
  { offset, data }: { readonly offset: number; readonly data: Uint8Array },
): Promise<void> {
  const slice = await storage.read(url, { offset, length: data.length });
  if (slice?.sizeBytes === offset + data.length && Buffer.compare(slice.data, data) === 0) return;
  throw new Error(`cannot read back ${url}: the service does not return what was written`);
}

/** Throws unless reads are answered. */
export async function checkReads(storage: ObjectStorage, location: string): Promise<void> {
  await storage.read(probeUrl(location), { offset: 0, length: 1 });
}

export const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  );

async function hasObjects(storage: ObjectStorage, location: string): Promise<boolean> {
  for await (const _ of storage.list(dataDirectory(location))) return true;
  return false;
}

const probeUrl = (location: string): string => `${location}/probe`;
