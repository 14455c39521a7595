import { mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { WORK_DIRECTORY } from "../../../model/files/artifact-paths.ts";
import { JobDirectory } from "../../files/job-directory.ts";
import type { Mount } from "../task-driver.ts";

/** The name under which the starter finds an element's directory. */
const ENTRY = "element";

/**
 * Passes each element's own /work into a running sandbox. The starter has this directory at /work.
 * The host moves an element's directory into it, the starter mounts that over /work, and the host
 * moves it back before the element starts. A mount follows its directory.
 */
export class WorkHandover {
  readonly mount: Mount;
  /** Where the offered directory belongs. Null if none is offered. */
  #source: string | null = null;

  constructor(directory: string) {
    this.mount = { source: directory, target: WORK_DIRECTORY, readOnly: false };
  }

  create(): void {
    mkdirSync(this.mount.source, { recursive: true, mode: 0o700 });
  }

  offer(source: string): void {
    renameSync(source, join(this.mount.source, ENTRY));
    this.#source = source;
  }

  /** Idempotent. */
  takeBack(): void {
    if (this.#source !== null) renameSync(join(this.mount.source, ENTRY), this.#source);
    this.#source = null;
  }

  /** The next host sweeps what cannot be removed. */
  remove(): Promise<void> {
    return JobDirectory.remove(this.mount.source).catch(() => undefined);
  }
}
