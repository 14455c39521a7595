import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import {
  attemptDirectory,
  hostProtocolOf,
  LEASE_PROXY_SINCE,
} from "../../model/node/host-directories.ts";
import { lockDirectory } from "./host-lock.ts";

/**
 * A host of this node runs that cannot speak for its agent: with its lease its tasks end, and to run
 * them again the cluster must call the node lost.
 */
export const olderHostLives = (directory: string): boolean =>
  othersOf(directory).some(({ protocol, path }) => protocol < LEASE_PROXY_SINCE && isServed(path));

/**
 * Whether an attempt that this host does not know can begin only by it: new tasks go to the newest
 * host, and what an older one has begun has left a directory.
 */
export function beginsOnlyHere(directory: string, attemptId: AttemptId): boolean {
  const own = hostProtocolOf(basename(directory)) ?? 0;
  return othersOf(directory).every(
    ({ protocol, path }) => protocol < own && !existsSync(attemptDirectory(path, attemptId)),
  );
}

type Other = { readonly protocol: number; readonly path: string };

function othersOf(directory: string): readonly Other[] {
  const [parent, own] = [dirname(directory), basename(directory)];
  if (hostProtocolOf(own) === null) return [];
  return readdirSync(parent).flatMap((name) => {
    const protocol = name === own ? null : hostProtocolOf(name);
    return protocol === null ? [] : [{ protocol, path: join(parent, name) }];
  });
}

function isServed(directory: string): boolean {
  const lock = lockDirectory(directory);
  if (lock.ok) lock.value.release();
  return !lock.ok;
}
