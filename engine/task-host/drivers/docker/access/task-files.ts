import { readdirSync, statSync } from "node:fs";
import type Dockerode from "dockerode";
import { workDirectories } from "../../../artifacts/artifact-directories.ts";
import { recordUnchangedMatches, recordUnpackedTime } from "../../../artifacts/unpacked-time.ts";
import { type Ids, JobDirectory } from "../../../files/job-directory.ts";
import type { TaskLaunch } from "../../task-driver.ts";
import type { DaemonCapabilities } from "../capabilities.ts";
import { containerName, helperLabels } from "../container.ts";
import { errorText, httpStatus } from "../failure.ts";
import { changeOwner, type OwnerChange } from "./change-owner.ts";

const RETRY_MILLIS = 1000;
const NEVER: AbortSignal = new AbortController().signal;

/**
 * The upload and the artifact directories of a task. They belong to the container's user while it
 * runs, and to nl again afterwards. Modes never change, and volumes are not touched.
 */
export class TaskFiles {
  readonly #docker: Dockerode;
  readonly #hostKey: string;
  readonly #launch: TaskLaunch;

  constructor(docker: Dockerode, hostKey: string, launch: TaskLaunch) {
    this.#docker = docker;
    this.#hostKey = hostKey;
    this.#launch = launch;
  }

  /** A job that only reads its files can do without this, so a failure is only noted. */
  async handOver(user: Ids, daemon: DaemonCapabilities, signal: AbortSignal): Promise<void> {
    const belongsToUser = (path: string): boolean =>
      user.uid === (daemon.isRootless ? 0 : statSync(path).uid);
    const directories = this.#directories().filter((path) => !belongsToUser(path) && !isOpen(path));
    if (directories.length === 0) return;
    const problem = await this.#change({ directories, owner: user, signal }).then(
      (isChanged) => (isChanged ? null : "chown failed"),
      errorText,
    );
    await recordUnpackedTime(this.#launch.spec, this.#launch.directory);
    if (problem === null) return;
    this.#launch.onNote?.(`user ${user.uid} may be unable to write in /work: ${problem}`);
  }

  /** Returns false if the daemon did not respond. What it cannot change is reported when it is read. */
  async takeBack(): Promise<boolean> {
    const own = process.getuid?.() ?? 0;
    if (own === 0) return true;
    const directories = this.#directories();
    if (!(await hasOtherOwner(directories, own).catch(() => true))) return true;
    const { spec, directory } = this.#launch;
    // The task's directory is always nl's. An adopted task may end before the daemon is probed.
    const change = { directories, owner: directory, signal: NEVER };
    // A full disk must not keep the files from being taken back.
    const recordUnchanged = () => recordUnchangedMatches(spec, directory).catch(() => true);
    try {
      if (!(await recordUnchanged())) {
        await this.#change({ ...change, onlyDirectories: true });
        await recordUnchanged();
      }
      await this.#change(change);
      return true;
    } catch (error) {
      return httpStatus(error) !== null;
    }
  }

  /** Waits for a daemon that restarts, as the exit of a task does. */
  async takeBackForSure(): Promise<void> {
    while (!(await this.takeBack())) await Bun.sleep(RETRY_MILLIS);
  }

  #directories(): readonly string[] {
    const { spec, directory } = this.#launch;
    return workDirectories(spec, directory).filter(
      (path) => statSync(path, { throwIfNoEntry: false }) !== undefined,
    );
  }

  #change(change: Omit<OwnerChange, "docker" | "name" | "labels">): Promise<boolean> {
    // A busy daemon frees the name of the previous helper long after its removal.
    const name = `${containerName(this.#launch)}-chown-${crypto.randomUUID().slice(0, 8)}`;
    const labels = helperLabels(this.#hostKey, this.#launch);
    return changeOwner({ docker: this.#docker, name, labels, ...change });
  }
}

/** Every user can already do everything in an empty directory that is like /tmp. */
function isOpen(path: string): boolean {
  return (statSync(path).mode & 0o777) === 0o777 && readdirSync(path).length === 0;
}

/** The daemon also leaves entries of its own, as mount points. */
async function hasOtherOwner(directories: readonly string[], uid: number): Promise<boolean> {
  for (const path of directories) {
    if (statSync(path).uid !== uid) return true;
    using directory = JobDirectory.open(path);
    for await (const entry of directory.files()) {
      if (!("stats" in entry) || entry.stats.uid !== uid) return true;
    }
  }
  return false;
}
