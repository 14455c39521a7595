import { chownSync, mkdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { deserialize } from "node:v8";
import { ok, orNull, type Result } from "../../lib/result.ts";
import type { Account } from "../../model/node/permissions.ts";
import { artifactDirectories } from "../artifacts/artifact-directories.ts";
import type { CopyArtifacts } from "../artifacts/collect-artifacts.ts";
import { accountGroups } from "../drivers/process/account-groups.ts";
import type { Preparing } from "../files/prepare-sandbox.ts";
import { callCopier } from "./call-copier.ts";
import { closeInstance, DRAIN_MILLIS, drainEvents, openInstance } from "./write-watch.ts";

/** Relative to the task's directory. */
const LISTING_FILE = "listing";

/** Lists the files that are already there. Returns undefined if the job has no artifacts. */
export async function prepareCopy(
  {
    request: { spec, earlierAttempts, failedRuns, ignoredRuns, reportsFiles },
    directory,
    hostDirectory,
    permissions,
    signal,
    onCopied,
  }: Preparing,
  account: Account,
  copier: readonly string[],
): Promise<Result<CopyArtifacts | undefined, string>> {
  const target = artifactDirectories(spec, directory)[0]?.source;
  if (target === undefined || spec.outputs) return ok(undefined);
  const groups = account.uid === process.getuid?.() ? null : await accountGroups(account);
  if (groups?.ok === false) return groups;
  const user = groups && { uid: account.uid, gid: account.gid, groups: groups.value };
  mkdirSync(target, { recursive: true, mode: 0o700 });
  if (user !== null) chownSync(target, user.uid, user.gid);
  const own = [...permissions.sealed, hostDirectory];
  const request = {
    here: spec.here,
    patterns: spec.artifacts,
    sealed: own.map((path) => orNull(() => realpathSync(path)) ?? path),
    user,
    listingFile: join(directory, LISTING_FILE),
  };
  const rules = { earlierAttempts, failedRuns, ignoredRuns, reportsFiles, resumes: spec.resumes };
  let inotify = openInstance();
  const closeWatch = (): void => {
    if (inotify !== null) closeInstance(inotify);
    inotify = null;
  };
  let watchCount = 0;
  try {
    watchCount = deserialize(
      await callCopier({ ...request, copy: null }, { copier, inotify, signal }),
    );
  } finally {
    if (watchCount === 0) closeWatch();
  }
  const events = new Set<string>();
  const timer =
    inotify === null ? undefined : setInterval(() => drainEvents(inotify, events), DRAIN_MILLIS);
  return ok({
    close() {
      clearInterval(timer);
      closeWatch();
    },
    // A task that was stopped keeps its artifacts too, so the copy ignores the signal.
    async copy(limits) {
      clearInterval(timer);
      const copy = { target, ...rules, ...limits, events: [...events] };
      return deserialize(
        await callCopier({ ...request, copy }, { copier, inotify, onProgress: onCopied }),
      );
    },
  });
}
