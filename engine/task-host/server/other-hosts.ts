import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import { attemptDirectory, hostRank, isHostDirectory } from "../../model/node/host-directories.ts";
import { JOURNAL_FILE } from "../tasks/journal.ts";

/**
 * Whether only this host can start an attempt that it does not know. New tasks go to the newest
 * host, and an attempt that an older host started has left a directory or a journal record.
 */
export function beginsOnlyHere(directory: string, attemptId: AttemptId): boolean {
  const own = hostRank(basename(directory));
  return othersOf(directory).every(
    (path) => hostRank(basename(path)) < own && !hasTrace(path, attemptId),
  );
}

export function hasTrace(directory: string, attemptId: AttemptId): boolean {
  if (existsSync(attemptDirectory(directory, attemptId))) return true;
  const journal = join(directory, JOURNAL_FILE);
  return existsSync(journal) && readFileSync(journal).includes(`"${attemptId}"`);
}

function othersOf(directory: string): readonly string[] {
  const [parent, own] = [dirname(directory), basename(directory)];
  if (!isHostDirectory(own)) return [];
  return readdirSync(parent)
    .filter((name) => name !== own && isHostDirectory(name))
    .map((name) => join(parent, name));
}
