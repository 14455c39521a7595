import { isUtf8 } from "node:buffer";
import { err, ok, type Result } from "../../lib/result.ts";
import { resultName } from "../../model/files/artifact-paths.ts";
import { type JobSpec, RESULT_VARIABLE_BYTES_MAX } from "../../model/job-spec.ts";
import { carriedProblem, TOO_LARGE_TO_CARRY } from "../../model/jobs/carried-result.ts";
import { ArtifactContents } from "./artifact-contents.ts";
import { readIndex } from "./artifact-index.ts";

/**
 * The result among the collected artifacts of an output directory, as a variable holds it. The error
 * continues "its result".
 */
export async function readCarriedResult(
  spec: JobSpec,
  directory: string,
): Promise<Result<string, string>> {
  const bytes = await resultBytes(resultName(spec), directory).catch((error) =>
    err(`cannot be read: ${String(error)}`),
  );
  if (!bytes.ok) return bytes;
  if (!isUtf8(bytes.value)) return err("is not UTF-8");
  const json = new TextDecoder().decode(bytes.value).trim();
  const value = spec.resultFormat === "text" ? String(JSON.parse(json)) : json;
  const problem = carriedProblem(value, spec.resultFormat);
  return problem === null ? ok(value) : err(problem);
}

async function resultBytes(name: string, directory: string): Promise<Result<Uint8Array, string>> {
  const file = (await readIndex(directory)).find(({ path, kind }) => path === name && !kind);
  if (file === undefined) return err(`file ${name} is missing`);
  // Escapes and white space make the file larger than its value.
  if (file.sizeBytes > RESULT_VARIABLE_BYTES_MAX) return err(TOO_LARGE_TO_CARRY);
  await using contents = await ArtifactContents.open(directory);
  return ok(await contents.read(file, 0, file.sizeBytes));
}
