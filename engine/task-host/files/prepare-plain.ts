import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  lstatSync,
  mkdtempSync,
  readdirSync,
} from "node:fs";
import { join } from "node:path";
import { err, ok, orNull, type Result, succeeds } from "../../lib/result.ts";
import {
  INPUTS_MOUNT,
  outputsMount,
  usesWork,
  WORK_DIRECTORY,
} from "../../model/files/artifact-paths.ts";
import { plainPath } from "../../model/files/plain-path.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { needsSandbox } from "../../model/jobs/needs-sandbox.ts";
import type { StartFailure } from "../drivers/task-driver.ts";
import { hostKeyOf } from "../server/host-key.ts";
import { type Ids, JobDirectory } from "./job-directory.ts";
import { type PreparedSandbox, type Preparing, prepareSandbox } from "./prepare-sandbox.ts";

type Prepared = Result<PreparedSandbox, StartFailure>;

/** Every account can reach these. /tmp comes last, because it is often in memory or noexec. */
const PARENTS = ["/var/tmp", "/tmp"] as const;

/**
 * Prepares a job of the plain driver, which starts in the directory that a sandbox would mount at
 * /work (ADR-0079). Throws on a disk error.
 */
export async function preparePlain(preparing: Preparing): Promise<Prepared> {
  const { request, permissions } = preparing;
  if (request.missing) return prepareSandbox(preparing);
  const detail = needsSandbox(request.spec);
  if (detail !== null) return err({ kind: "not-started", detail });
  if (!usesWork(request.spec) && request.spec.after.length === 0) return prepareSandbox(preparing);
  if (!isRoot()) return startInWork(preparing);
  return permissions.plainAsRoot
    ? startInWork({ ...preparing, fileOwner: { uid: 0, gid: 0 } })
    : prepareExternal(preparing, startInWork);
}

/** Removes the external files of an earlier host. Call it before any task starts. */
export async function sweepExternalFiles(hostDirectory: string): Promise<void> {
  if (!isRoot()) return;
  const prefix = prefixOf(hostDirectory);
  const paths = PARENTS.flatMap((parent) =>
    (orNull(() => readdirSync(parent)) ?? [])
      .filter((name) => name.startsWith(prefix))
      .map((name) => join(parent, name)),
  );
  for (const path of paths) {
    if (orNull(() => lstatSync(path))?.uid === 0) await remove(path);
  }
}

/** For a job that runs as another user than nl, and so cannot enter the node's directory. */
export async function prepareExternal(
  preparing: Preparing,
  prepare: (external: Preparing) => Promise<Prepared>,
): Promise<Prepared> {
  const parent = PARENTS.find((path) => succeeds(() => accessSync(path, constants.W_OK)));
  const directory = mkdtempSync(join(parent ?? PARENTS[0], prefixOf(preparing.hostDirectory)));
  let isKept = false;
  try {
    const prepared = await prepare({ ...preparing, directory });
    if (!prepared.ok) return prepared;
    const { uid, gid } = prepared.value;
    // It stays root's, so that the job cannot replace the directory that root will read.
    chownSync(directory, 0, gid);
    chmodSync(directory, 0o750);
    isKept = true;
    return ok({ ...prepared.value, externalFiles: { directory, ownerId: uid } });
  } finally {
    if (!isKept) await remove(directory);
  }
}

async function startInWork(preparing: Preparing): Promise<Prepared> {
  const prepared = await prepareSandbox(preparing);
  if (!prepared.ok) return prepared;
  const { spec, mounts } = prepared.value;
  const work = mounts.find(({ target }) => target === WORK_DIRECTORY);
  const owner = preparing.fileOwner ?? prepared.value;
  const workdir = work && usesWork(spec) ? enterWork(work.source, spec, owner) : spec.workdir;
  const own = [INPUTS_MOUNT, ...(usesWork(spec) ? [WORK_DIRECTORY, outputsMount(spec)] : [])];
  const others = mounts.filter(({ target }) => !own.includes(target));
  const ownDirectories = mounts.filter((one) => !others.includes(one)).map(({ source }) => source);
  return ok({ ...prepared.value, spec: { ...spec, workdir }, mounts: others, ownDirectories });
}

/** Gives the job its /work, and returns its working directory on the node. */
function enterWork(source: string, { workdir }: JobSpec, { uid, gid }: Ids): string {
  if (isRoot()) chownSync(source, uid, gid);
  chmodSync(source, 0o700);
  return join(source, plainPath(workdir).slice(WORK_DIRECTORY.length));
}

const prefixOf = (hostDirectory: string): string => `nl-work-${hostKeyOf(hostDirectory)}-`;

/** The next host sweeps what remains. */
const remove = (path: string): Promise<void> => JobDirectory.remove(path).catch(() => undefined);

const isRoot = (): boolean => process.getuid?.() === 0;
