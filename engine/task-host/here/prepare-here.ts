import { chmodSync, chownSync, mkdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { deserialize } from "node:v8";
import { assert } from "../../lib/assert.ts";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { INPUTS_VARIABLE } from "../../model/job-spec.ts";
import type { Account } from "../../model/permissions.ts";
import { artifactDirectories } from "../artifacts/artifact-directories.ts";
import type { CopyArtifacts } from "../artifacts/collect-artifacts.ts";
import { accountGroups } from "../drivers/process/account-groups.ts";
import type { StartFailure } from "../drivers/task-driver.ts";
import { prepareExternal } from "../files/prepare-plain.ts";
import { type PreparedSandbox, type Preparing, prepareSandbox } from "../files/prepare-sandbox.ts";
import { createWorkDirectory } from "../files/unpack-upload.ts";
import { unpackWork } from "../files/unpack-work.ts";
import { callCopier } from "./call-copier.ts";
import { closeInstance, openInstance } from "./write-watch.ts";

type Prepared = Result<PreparedSandbox, StartFailure>;

/** Relative to the task's directory. */
const LISTING_FILE = "listing";

/**
 * Prepares a job with `here`. Its inputs and the copies of its artifacts are in directories of
 * nl, and only the job's account reads the job's own (ADR-0101). Throws on a disk error.
 */
export async function prepareHere(
  preparing: Preparing,
  copier: readonly string[],
): Promise<Prepared> {
  const checked = await prepareSandbox(preparing);
  if (!checked.ok) return checked;
  const { account, spec } = checked.value;
  assert(account !== undefined, "a job with here has an account");
  const copyArtifacts = await prepareCopy(preparing, account, copier);
  if (!copyArtifacts.ok) return err({ kind: "not-started", detail: copyArtifacts.error });
  const prepared = { ...checked.value, copyArtifacts: copyArtifacts.value };
  if (spec.after.length === 0 && !preparing.request.inputs) return ok(prepared);
  const unpack = (where: Preparing): Promise<Prepared> => withInputs(where, prepared);
  let unpacked: Prepared | undefined;
  try {
    unpacked = await (isOwn(account) ? unpack(preparing) : prepareExternal(preparing, unpack));
    return unpacked;
  } finally {
    if (!unpacked?.ok) copyArtifacts.value?.close();
  }
}

const isOwn = ({ uid }: Account): boolean => uid === process.getuid?.();

/** Lists the files that are already there. Returns undefined if the job has no artifacts. */
async function prepareCopy(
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
  if (target === undefined) return ok(undefined);
  const groups = isOwn(account) ? null : await accountGroups(account);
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
  return ok({
    close: closeWatch,
    // A task that was stopped keeps its artifacts too, so the copy ignores the signal.
    async copy(limits) {
      const copy = { target, ...rules, ...limits };
      return deserialize(
        await callCopier({ ...request, copy }, { copier, inotify, onProgress: onCopied }),
      );
    },
  });
}

/** The directory exists even without inputs, so that a path below the variable is never in /. */
async function withInputs(preparing: Preparing, prepared: PreparedSandbox): Promise<Prepared> {
  const { inputs, array } = preparing.request;
  const unpacking = {
    ...preparing,
    hash: "",
    user: prepared,
    isShared: Boolean(array),
    confinesLinks: true,
  };
  const unpacked = inputs ? await unpackWork(unpacking, inputs) : createWorkDirectory(unpacking);
  if (!unpacked.ok) return err({ kind: "not-started", detail: unpacked.error });
  chmodSync(unpacked.value, 0o700);
  return ok({
    ...prepared,
    variables: { ...prepared.variables, [INPUTS_VARIABLE]: unpacked.value },
  });
}
