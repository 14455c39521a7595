import { existsSync, realpathSync } from "node:fs";
import { err, ok, orNull, type Result } from "../../../lib/result.ts";
import { readMountTable } from "../launcher/mount-table.ts";
import { NOBODY_ID, type TaskLaunch } from "../task-driver.ts";
import { isWithin } from "./node-files.ts";
import {
  type Findings,
  findPrivateFiles,
  type PrivateFile,
  type SearchLimits,
} from "./private-files.ts";
import { isRoot } from "./sandbox.ts";
import { nodeEntries } from "./system-layout.ts";
import { PACKAGE_STORES } from "./system-path.ts";

/**
 * A sandbox has the node's /usr and parts of its /etc, and a job may have the IDs of an account of
 * the node. So the sandbox covers what is private there, and nl's own directories (ADR-0115).
 */

type Depth = SearchLimits & { readonly validMillis: number };
type Known = { readonly files: Promise<readonly PrivateFile[]>; expiresAt: number };

/** For IDs that the submitter chose. It takes seconds, and fails if it reaches its limit. */
const COMPLETE: Depth = { entriesMax: 5_000_000, skipped: [], validMillis: 1000 };
/** For all other jobs, whose start must not wait. */
const QUICK: Depth = {
  entriesMax: 1000,
  skipped: ["/bin", "/sbin", "/usr/bin", "/usr/sbin", "/usr/include", "/usr/local/include"],
  validMillis: 30_000,
};
/** A result also stays valid for this many times as long as its search took. */
const VALIDITY_FACTOR = 10;
/** Each is a mount. Beyond this, the job does not start. */
const HIDDEN_MAX = 1000;
/** Beyond this, all results are forgotten. */
const SEARCHES_MAX = 64;

const LOCAL = "/usr/local";

/** Saves the work for each element of an array. */
const SHARED_MILLIS = 1000;

const searches = new Map<string, Known>();
const ofArrays = new Map<string, Promise<string[]>>();
let lastRemoteSearch: Promise<unknown> = Promise.resolve();

/** Adds `hiddenPaths` to a launch. An error is one sentence. */
export async function withHiddenPaths(launch: TaskLaunch): Promise<Result<TaskLaunch, string>> {
  // The sandbox rejects this job.
  if (isRoot() && launch.uid === 0) return ok(launch);
  const hasChosenIds = isRoot() && (launch.uid !== NOBODY_ID || launch.gid !== NOBODY_ID);
  const remedy = hasChosenIds ? "remove --user, or use --driver docker" : "use --driver docker";
  try {
    const hiddenPaths = await sharedInArray(launch, () => findHiddenPaths(launch, hasChosenIds));
    if (hiddenPaths.length <= HIDDEN_MAX) return ok({ ...launch, hiddenPaths });
    const what = `${hiddenPaths.length} private files of this node, such as ${hiddenPaths[0]}`;
    return err(`a process sandbox cannot hide ${what}: make their directory private, or ${remedy}`);
  } catch (error) {
    return err(`cannot search this node for private files (${String(error)}): ${remedy}`);
  }
}

function sharedInArray(launch: TaskLaunch, find: () => Promise<string[]>): Promise<string[]> {
  const { array, uid, gid, mounts } = launch;
  if (!array) return find();
  const key = JSON.stringify([array, uid, gid, mounts.map(({ target }) => target)]);
  const forget = (): void => void setTimeout(() => ofArrays.delete(key), SHARED_MILLIS).unref();
  return ofArrays.getOrInsertComputed(key, () => find().finally(forget));
}

async function findHiddenPaths(launch: TaskLaunch, hasChosenIds: boolean): Promise<string[]> {
  const { sealed = [], etcPaths = [] } = launch;
  const binds = nodeEntries(launch).flatMap((entry) => (entry.kind === "bind" ? entry : []));
  const targetsOf = (path: string): readonly string[] =>
    binds
      .filter(({ source }) => isWithin(path, source))
      .map(({ source, target }) => `${target}${path.slice(source.length)}`);
  const roots = binds
    .filter(({ target }) => !isWithin(target, "/sys") && !PACKAGE_STORES.includes(target))
    .map(({ source }) => source);
  const files = await (hasChosenIds
    ? recentSearch(roots, COMPLETE)
    : recentSearch([...roots, LOCAL], QUICK));
  const paths = [
    ...files.filter((file) => mayRead(file, launch)).map(({ path }) => path),
    ...sealed.filter(existsSync).flatMap((path) => orNull(() => realpathSync(path)) ?? []),
  ];
  // The node's settings offer these to every job.
  const targets = new Set(paths.flatMap(targetsOf).filter((path) => !etcPaths.includes(path)));
  return [...targets].filter((path) => !hasAncestorIn(path, targets)).sort();
}

/** Unless nl is root, a job has nl's own IDs. */
function mayRead({ isOwn, readers }: PrivateFile, { uid, gid }: TaskLaunch): boolean {
  if (!isRoot()) return isOwn;
  return readers === null || readers.uid === uid || readers.gid === gid;
}

function hasAncestorIn(path: string, paths: ReadonlySet<string>): boolean {
  const parent = path.slice(0, path.lastIndexOf("/"));
  return parent !== "" && (paths.has(parent) || hasAncestorIn(parent, paths));
}

/** A new mount ends the validity of a result at once. */
function recentSearch(roots: readonly string[], depth: Depth): Promise<readonly PrivateFile[]> {
  const table = readMountTable();
  const key = JSON.stringify([roots, depth, table.boundWith("/usr"), table.boundWith("/etc")]);
  const [known, startedAt] = [searches.get(key), performance.now()];
  if (known !== undefined && startedAt < known.expiresAt) return known.files;
  if (searches.size >= SEARCHES_MAX) searches.clear();
  const next: Known = { files: search(roots, depth), expiresAt: Number.POSITIVE_INFINITY };
  searches.set(key, next);
  next.files.then(
    () => {
      const now = performance.now();
      next.expiresAt = now + Math.max(depth.validMillis, VALIDITY_FACTOR * (now - startedAt));
    },
    () => searches.delete(key),
  );
  return next.files;
}

/** A job that did not choose its IDs does not wait for a file server that it may never use. */
async function search(roots: readonly string[], depth: Depth): Promise<readonly PrivateFile[]> {
  const table = readMountTable();
  const remote = roots.flatMap((root) => table.remoteBelow(root));
  const limits = { ...depth, skipped: [...depth.skipped, ...remote] };
  const found = await Promise.all([
    ...roots.map((root) => findPrivateFiles(root, limits)),
    ...(depth === COMPLETE ? remote.map((root) => searchRemote(root, limits)) : []),
  ]);
  if (depth === COMPLETE && found.some(({ isComplete }) => !isComplete)) {
    throw new Error(`it has more than ${depth.entriesMax} system files`);
  }
  return found.flatMap(({ files }) => files);
}

/** Each call that gets no answer holds one of the few threads that do all of the host's file I/O. */
function searchRemote(root: string, limits: SearchLimits): Promise<Findings> {
  const skipped = limits.skipped.filter((path) => path !== root);
  const found = lastRemoteSearch.then(() =>
    findPrivateFiles(root, { ...limits, skipped, isRemote: true }),
  );
  lastRemoteSearch = found.catch(() => null);
  return found;
}
