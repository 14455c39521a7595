import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import {
  attemptDirectory,
  hostProtocolOf,
  hostRank,
  LEASE_PROXY_SINCE,
} from "../../model/node/host-directories.ts";
import { JOURNAL_FILE } from "../tasks/journal.ts";
import { lockDirectory } from "./host-lock.ts";

/**
 * Whether this node runs a host that cannot proxy its lease. Its tasks die when the lease expires,
 * and the cluster must mark the node as lost to rerun them.
 */
export const olderHostLives = (directory: string): boolean =>
  othersOf(directory).some(({ protocol, path }) => protocol < LEASE_PROXY_SINCE && isServed(path));

/**
 * Whether only this host can start an attempt that it does not know. New tasks go to the newest
 * host, and an attempt that an older host started has left a directory or a journal record.
 */
export function beginsOnlyHere(directory: string, attemptId: AttemptId): boolean {
  const own = hostRank(basename(directory));
  return othersOf(directory).every(
    ({ path }) => hostRank(basename(path)) < own && !hasTrace(path, attemptId),
  );
}

export function hasTrace(directory: string, attemptId: AttemptId): boolean {
  if (existsSync(attemptDirectory(directory, attemptId))) return true;
  const journal = join(directory, JOURNAL_FILE);
  return existsSync(journal) && readFileSync(journal).includes(`"${attemptId}"`);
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
