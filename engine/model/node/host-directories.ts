import { type BlobId, isUpload } from "../blobs/blob-id.ts";

/**
 * Rises with the first field after a release that a task host must obey, in a spec or start
 * request. An earlier host would silently drop it, so each version has its own directory.
 */
export const HOST_PROTOCOL = 14;

/**
 * A host that replaces another of its version has the next generation. That is appended to the
 * version as four digits, so that every release recognizes the directory as a host's.
 */
const GENERATIONS = 10_000;

/** Relative to the node's directory. The first version had no number. */
export const hostDirectory = (protocol = HOST_PROTOCOL): string =>
  protocol === 1 ? "tasks" : `tasks-${protocol}`;

/** The directory that gets new tasks: the latest generation of this version. */
export const currentHostDirectory = (names: readonly string[]): string =>
  names
    .filter((name) => hostProtocolOf(name) === HOST_PROTOCOL)
    .reduce((latest, name) => (hostRank(name) > hostRank(latest) ? name : latest), hostDirectory());

/** Null after the last generation. */
export function nextHostDirectory(name: string): string | null {
  const rank = hostRank(name) + 1;
  return rank % GENERATIONS === 0 ? null : `tasks-${rank}`;
}

export const isHostDirectory = (name: string): boolean => hostProtocolOf(name) !== null;

/** Returns null if the name is not that of a host directory. */
export function hostProtocolOf(name: string): number | null {
  return Math.floor(hostRank(name) / GENERATIONS) || null;
}

/** Orders host directories by version, then generation. 0 for any other name. */
export function hostRank(name: string): number {
  const found = /^tasks(?:-(\d+))?$/.exec(name);
  const number = found === null ? 0 : Number(found[1] ?? 1);
  return number < GENERATIONS ? number * GENERATIONS : number;
}

/** Where a host stores an attempt's output and artifacts. */
export const outputDirectory = (host: string, attemptId: string): string =>
  `${attemptDirectory(host, attemptId)}/output`;

export const attemptDirectory = (host: string, attemptId: string): string =>
  `${host}/${ATTEMPTS_DIRECTORY}/${attemptId}`;

/** Relative to a host's directory. */
export const ATTEMPTS_DIRECTORY = "tasks";

/** Relative to a host's directory. Only the process that has filled it can use it. */
export const KEPT_WORK_DIRECTORY = "kept-work";

/** Relative to the node's directory, next to the directories of the hosts that unpack them. */
export const UPLOADS_DIRECTORY = "uploads";

/** Relative to the node's directory: the copies that versions without the store made. */
export const COPIES_DIRECTORY = "copies";

/** Relative to the node's directory: every blob but uploads. */
export const STORE_DIRECTORY = "store";

export const blobPath = (nodeDirectory: string, id: BlobId): string =>
  `${nodeDirectory}/${isUpload(id) ? UPLOADS_DIRECTORY : `${STORE_DIRECTORY}/${id.slice(0, 2)}`}/${id}`;
