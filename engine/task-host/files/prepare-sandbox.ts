import { realpathSync } from "node:fs";
import { err, ok, type Result } from "../../lib/result.ts";
import { startDirectory, WORK_DIRECTORY } from "../../model/artifact-paths.ts";
import {
  firstLack,
  isDirectory,
  labelsOfNode,
  needsOf,
  plainPath,
} from "../../model/constraints.ts";
import type { JobSpec, Volume } from "../../model/job-spec.ts";
import { RUNTIME_PATH } from "../../model/node/runtime-path.ts";
import type { Owner, Permissions } from "../../model/permissions.ts";
import { privilegedPrincipal } from "../../model/restricted.ts";
import { hasIdOutOfRange, USER_ID_MAX } from "../../model/user-ids.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { makeArtifactDirectories } from "../artifacts/artifact-directories.ts";
import {
  type Mount,
  NOBODY_ID,
  type StartFailure,
  type TaskLaunch,
} from "../drivers/task-driver.ts";
import { hasLinkBelow } from "./job-directory.ts";
import { sealedWithin } from "./sealed.ts";
import type { GivenSecrets, SecretFiles } from "./secret-files.ts";
import { unpackUpload } from "./unpack-upload.ts";
import { writeFiles } from "./write-files.ts";

/** What a driver is told of the place that the task finds. */
export type PreparedSandbox = Pick<
  TaskLaunch,
  "spec" | "mounts" | "stdin" | "uid" | "gid" | "mayBeRoot"
> &
  Pick<GivenSecrets, "variables">;

type Preparing = {
  readonly request: TaskRequest;
  /** Of the host. */
  readonly hostDirectory: string;
  /** Of the task. */
  readonly directory: string;
  readonly permissions: Permissions;
  /** What is never mounted. */
  readonly sealed: readonly string[];
  readonly secrets: SecretFiles;
  /** False: the disk is low. */
  readonly hasRoom: () => boolean;
  /** Gives up what takes long. */
  readonly signal: AbortSignal;
};

type User = { readonly uid: number; readonly gid: number };

/**
 * Makes the place that a spec describes: checks what it wants of this machine, and writes its files.
 * Throws when the disk refuses them.
 */
export async function prepareSandbox(
  preparing: Preparing,
): Promise<Result<PreparedSandbox, StartFailure>> {
  const { request, permissions } = preparing;
  const { spec, principal, missing = "" } = request;
  if (missing !== "") return err({ kind: "not-started", detail: missing });
  // The leader has looked as well, but this node may have been set anew since.
  const privileged = privilegedPrincipal(spec, principal);
  const lack = firstLack(needsOf(spec), labelsOfNode(permissions), privileged);
  if (lack !== null) {
    return refused(lack.field, `this node does not offer ${lack.what}`, lack.remedy);
  }
  const mounts = mountsOf(preparing);
  if (!mounts.ok) return mounts;
  const user = userOf(spec, ownerOf(preparing));
  if (!user.ok) return user;
  const { name, ids } = user.value;
  const upload = await uploadOf(preparing, ids);
  if (!upload.ok) return upload;
  const secrets = preparing.secrets.give(request.attemptId, spec);
  if (!secrets.ok) return secrets;
  const artifacts = makeArtifactDirectories(spec, preparing.directory);
  const places = { upload: upload.value, artifacts, volumes: mounts.value };
  const written = writeFiles(spec.files, { ...places, directory: preparing.directory, user: ids });
  if (!written.ok) return err({ kind: "not-started", detail: `files: ${written.error}` });
  const files = [...written.value, ...secrets.value.mounts];
  return ok({
    ...ids,
    mayBeRoot: permissions.rootUser,
    spec: { ...spec, user: name, workdir: startDirectory(spec) },
    mounts: [...mounts.value, ...upload.value, ...artifacts, ...files, ...runtimeOf(spec)].sort(
      byDepth,
    ),
    variables: secrets.value.variables,
    stdin: spec.stdin === "" ? null : once(Buffer.from(spec.stdin, "base64")),
  });
}

/** This very program, for a script that needs no image. */
const runtimeOf = ({ entrypoint, command }: JobSpec): readonly Mount[] =>
  [...entrypoint, ...command].some((word) => word.includes(RUNTIME_PATH))
    ? [{ source: process.execPath, target: RUNTIME_PATH, readOnly: true }]
    : [];

/** What is mounted below another mount comes after it. */
const byDepth = (left: Mount, right: Mount): number => depthOf(left) - depthOf(right);
const depthOf = ({ target }: Mount): number => plainPath(target).split("/").length;

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

/** Null unless the job mounts a directory that only the owner of this machine may mount. */
function ownerOf({ request, permissions }: Preparing): Owner | null {
  const areShared = request.spec.volumes.every((volume) => isShared(volume, permissions));
  return areShared ? null : permissions.owner;
}

/** The node offers it to every job. */
const isShared = (volume: Volume, { folders: directories }: Permissions): boolean =>
  !isDirectory(volume) ||
  directories.some(({ path }) => plainPath(path) === plainPath(volume.source));

/** A job that sees the owner's files runs as the owner: it can do there what they can, and no more. */
function userOf(
  spec: JobSpec,
  owner: Owner | null,
): Result<{ readonly name: string; readonly ids: User }, StartFailure> {
  const { user } = spec;
  // Admission checks this, too, but an earlier version may have stored the job.
  if (hasIdOutOfRange(user)) {
    return refused("user", `${user} is out of range`, `use IDs from 0 to ${USER_ID_MAX}`);
  }
  if (owner === null) return ok({ name: user, ids: ownUser(spec) ?? idsOf(user) });
  const { uid, gid } = owner;
  if (user !== "" && user !== `${uid}` && user !== `${uid}:${gid}`) {
    const why = `a job that mounts your directories must run as you (${uid}:${gid} on this node)`;
    return refused("user", why, "remove --user");
  }
  return ok({ name: `${uid}:${gid}`, ids: { uid, gid } });
}

/**
 * Unless it is root, nl cannot give a directory to somebody else: a job that is to write into one runs as
 * the user of nl. Null: it needs nobody in particular.
 */
function ownUser({ user, upload, artifacts }: JobSpec): User | null {
  const uid = process.getuid?.() ?? 0;
  const writes = upload !== "" || artifacts.length > 0;
  return uid !== 0 && user === "" && writes ? { uid, gid: process.getgid?.() ?? uid } : null;
}

/** A name is the image's to know; 0 is given only to who may be root. */
function idsOf(user: string): User {
  const [uid = "", gid = uid] = user.split(":");
  const id = (text: string): number => {
    if (text === "root") return 0;
    return /^\d+$/.test(text) ? Number(text) : NOBODY_ID;
  };
  return { uid: id(uid), gid: id(gid) };
}

function mountsOf(preparing: Preparing): Result<readonly Mount[], StartFailure> {
  const mounts: Mount[] = [];
  for (const volume of preparing.request.spec.volumes) {
    const source = sourceOf(volume, preparing);
    if (!source.ok) return source;
    const { target, readOnly } = volume;
    const mount = { source: source.value, target: plainPath(target), readOnly };
    mounts.push(isShared(volume, preparing.permissions) ? { ...mount, isShared: true } : mount);
  }
  return ok(mounts);
}

/** Where a volume really is. */
function sourceOf(
  volume: Volume,
  { permissions, sealed }: Preparing,
): Result<string, StartFailure> {
  const path = isDirectory(volume) ? volume.source : (permissions.volumes[volume.source] ?? "");
  const real = realPath(path);
  if (real === null) {
    return refused(
      "volumes",
      `${path} does not exist on this node`,
      "create the directory on the node first",
    );
  }
  if (isRedirected(plainPath(path), permissions)) {
    const why = `${path} passes through a symbolic link in a directory that jobs can write to`;
    return refused("volumes", why, "remove the link");
  }
  const secret = sealedWithin(real, sealed);
  if (secret === null) return ok(real);
  const why = `${path} would expose ${secret} and let the job take over this machine or nl`;
  return refused("volumes", why, "mount a directory that does not contain it");
}

/** A job that may write to one offered directory could put a link in the place of another inside it. */
function isRedirected(path: string, { folders: directories, volumes }: Permissions): boolean {
  const writable = directories
    .filter(({ readOnly }) => !readOnly)
    .map((directory) => directory.path);
  return [...writable, ...Object.values(volumes)]
    .map(plainPath)
    .some((outer) => path.startsWith(`${outer}/`) && hasLinkBelow(outer, path.slice(outer.length)));
}

function realPath(path: string): string | null {
  try {
    return realpathSync(path);
  } catch {
    return null;
  }
}

async function uploadOf(
  preparing: Preparing,
  user: User,
): Promise<Result<readonly Mount[], StartFailure>> {
  const { upload: hash } = preparing.request.spec;
  if (hash === "") return ok([]);
  const source = await unpackUpload({ ...preparing, hash, user });
  if (!source.ok) return err({ kind: "not-started", detail: `upload: ${source.error}` });
  return ok([{ source: source.value, target: WORK_DIRECTORY, readOnly: false }]);
}

/** In the words of the spec, like a field that the schema refuses. */
const refused = (field: string, why: string, remedy: string): Result<never, StartFailure> =>
  err({ kind: "not-started", detail: `${field}: ${why}: ${remedy}` });
