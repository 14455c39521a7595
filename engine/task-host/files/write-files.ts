import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import { plainPath } from "../../model/files/plain-path.ts";
import type { SpecFile } from "../../model/job-spec.ts";
import { closing } from "../../storage/small-files/closing.ts";
import { enclosingMount, type Mount } from "../drivers/task-driver.ts";
import { type Creation, type Ids, JobDirectory, pathError } from "./job-directory.ts";

type Writing = {
  /** The task's directory. */
  readonly directory: string;
  readonly user: Ids;
  readonly upload: readonly Mount[];
  /** Writable by any user, because only the image may know the task's user. */
  readonly artifacts: readonly Mount[];
  readonly volumes: readonly Mount[];
};

/**
 * Writes the inline files of a spec and returns those that must be mounted. A file that belongs in
 * a directory of the task is written there; the others get numbered names. An error is one
 * sentence.
 */
export function writeFiles(
  files: readonly SpecFile[],
  writing: Writing,
): Result<readonly Mount[], string> {
  const mounts: Mount[] = [];
  for (const [number, file] of files.entries()) {
    try {
      mounts.push(...writeSpecFile(file, number, writing));
    } catch (error) {
      const why = pathError(error);
      if (why === null) throw error;
      return err(`cannot write ${file.path}: ${why}: choose another path`);
    }
  }
  return ok(mounts);
}

function writeSpecFile(file: SpecFile, number: number, writing: Writing): readonly Mount[] {
  const { directory, user: owner, upload, artifacts, volumes } = writing;
  const target = plainPath(file.path);
  const around =
    enclosingMount(target, upload) ?? enclosingMount(target, [...artifacts, ...volumes]);
  if (around !== null && !volumes.includes(around)) {
    const path = target.slice(around.target.length);
    const directoryMode = artifacts.includes(around) ? 0o1777 : 0o755;
    writeFile(around.source, { ...file, path }, { owner, directoryMode });
    return [];
  }
  const home = join(directory, "files");
  mkdirSync(home, { recursive: true, mode: 0o700 });
  writeFile(home, { ...file, path: `${number}` }, { owner, directoryMode: 0o700 });
  return [{ source: join(home, `${number}`), target, readOnly: false }];
}

function writeFile(
  root: string,
  { path, content, executable }: SpecFile,
  creation: Creation,
): void {
  using directory = JobDirectory.open(root);
  using file = closing(directory.createFile(path, creation, executable ? 0o755 : 0o644));
  writeFileSync(file.fd, Buffer.from(content, "base64"));
}
