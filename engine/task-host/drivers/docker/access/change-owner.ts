import type Dockerode from "dockerode";
import type { Ids } from "../../../files/job-directory.ts";
import { unlessAborted } from "../../unless-aborted.ts";
import { emptyImage } from "../image.ts";
import { despitePruning } from "../pruned.ts";
import { bind, HELPER_PATH, helperOptions, runHelper } from "./helper-container.ts";

export type OwnerChange = {
  readonly docker: Dockerode;
  /** The name and labels of the helper container. */
  readonly name: string;
  readonly labels: Record<string, string>;
  /** No process of the task may be running in them. */
  readonly directories: readonly string[];
  /** The IDs as the daemon sees them, or the path of a directory that has this owner. */
  readonly owner: Ids | string;
  /** Needs a path as `owner`. All other entries keep their owner and their ctime. */
  readonly onlyDirectories?: boolean;
  readonly signal: AbortSignal;
};

/** BusyBox's `chown` has no `--reference`. */
const CHOWN_LIKE = 'owner=$(stat -c %u:%g "$0") && exec chown -hRP "$owner" "$@"';
const CHOWN_DIRECTORIES_LIKE =
  'owner=$(stat -c %u:%g "$0") && exec find "$@" -type d -exec chown -h "$owner" {} +';

/**
 * Gives directories with all their contents to another user, and follows no link. Only root can do
 * that, so any other account has the daemon run this machine's `chown` in an empty image: a job's
 * image could replace the program. Returns false if an entry kept its owner. Throws if the daemon
 * rejects a request.
 */
export async function changeOwner(change: OwnerChange): Promise<boolean> {
  if (process.getuid?.() !== 0)
    return despitePruning(change.signal, () => changeInContainer(change));
  const { signal } = change;
  const env = { PATH: HELPER_PATH };
  const options = { env, stdout: "ignore", stderr: "ignore", signal } as const;
  return (await Bun.spawn(chownCommand(change), options).exited) === 0;
}

/** With `-h` and `-P`, a link itself changes its owner, and its target does not. */
const chownCommand = ({ owner, directories, onlyDirectories }: OwnerChange): string[] =>
  typeof owner === "string"
    ? ["sh", "-c", onlyDirectories ? CHOWN_DIRECTORIES_LIKE : CHOWN_LIKE, owner, ...directories]
    : ["chown", "-hRP", `${owner.uid}:${owner.gid}`, ...directories];

async function changeInContainer(change: OwnerChange): Promise<boolean> {
  const { docker, name, labels, directories, owner, signal } = change;
  const files = directories.map((source, number) => bind(source, `/files/${number}`));
  const reference = typeof owner === "string" ? [{ ...bind(owner, "/owner"), ReadOnly: true }] : [];
  const options = helperOptions({
    name,
    labels,
    image: await unlessAborted(signal, emptyImage(docker)),
    command: chownCommand({
      ...change,
      owner: typeof owner === "string" ? "/owner" : owner,
      directories: files.map(({ Target: target }) => target),
    }),
    hasNodePrograms: true,
    hasDaemonIds: true,
    capabilities: ["CHOWN", "DAC_OVERRIDE"],
    mounts: [...files, ...reference],
  });
  return runHelper({ docker, options, signal }, (_, exitCode) => exitCode === 0);
}
