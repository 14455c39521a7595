import { join } from "node:path";
import type { TaskRequest } from "../../platform/task-host.ts";
import { artifactDirectories } from "../artifacts/artifact-directories.ts";
import { diskTmpPath, wantsDiskTmp } from "./disk-tmp.ts";
import { inputsCopyPath } from "./inputs-directory.ts";
import { JobDirectory } from "./job-directory.ts";
import type { ExternalFiles } from "./prepare-sandbox.ts";
import { UPLOAD_DIRECTORY } from "./unpack-upload.ts";

/**
 * Removes the directories of a task that has ended, which may be large. Its outputs are still there
 * if it did not start, or died with its host. `directory` is the task's directory.
 */
export async function removeWorkDirectories(
  request: TaskRequest,
  directory: string,
  external: ExternalFiles | undefined,
): Promise<void> {
  const { spec } = request;
  const paths = [
    ...(wantsDiskTmp(request) ? [diskTmpPath(directory)] : []),
    ...(spec.upload === "" ? [] : [join(directory, UPLOAD_DIRECTORY)]),
    ...(request.inputs ? [inputsCopyPath(directory)] : []),
    ...(spec.outputs ? artifactDirectories(spec, directory).map(({ source }) => source) : []),
    ...(external === undefined ? [] : [external.directory]),
  ];
  // Anything that cannot be removed now is removed with the task, or by the next host.
  for (const path of paths) await JobDirectory.remove(path).catch(() => undefined);
}
