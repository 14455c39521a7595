import type { SealedContent } from "../../../engine/model/blobs/blob-id.ts";
import { leavesFiles } from "../../../engine/model/files/artifact-paths.ts";
import { parseAttemptId } from "../../../engine/model/ids.ts";
import type { SimTask } from "../node/sim-task.ts";
import { packOf, type SimBlob } from "./blob-disk.ts";

/** In a job's `env`: the size of its files. */
export const FILES_BYTES = "FILES_BYTES";
/** In a job's `env`: the upload that it was promised. */
export const EXPECTS_UPLOAD = "EXPECTS_UPLOAD";

export type LeftBlob = SimBlob & { readonly content: SealedContent };

/** What a finished task has left with its task host. */
export function taskBlobs({ request: { attemptId, spec }, status }: SimTask): readonly LeftBlob[] {
  const output = { id: packOf(`${attemptId} output`), sizeBytes: status.stdoutBytes };
  const left: LeftBlob[] = output.sizeBytes > 0 ? [{ ...output, content: "output" }] : [];
  if (!leavesFiles(spec) || status.startedAt === null || status.end === "agent-fault") return left;
  const isComplete = status.end === "exited" && status.exitCode === 0;
  const origin = { jobId: parseAttemptId(attemptId).jobId, isComplete };
  const sizeBytes = Number(spec.env[FILES_BYTES] ?? 100);
  return [...left, { id: packOf(`${attemptId} files`), sizeBytes, origin, content: "files" }];
}
