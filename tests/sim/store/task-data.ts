import { leavesFiles } from "../../../engine/model/artifact-paths.ts";
import type { SealedContent } from "../../../engine/model/blobs/blob-id.ts";
import type { SimTask } from "../node/sim-task.ts";
import { packOf, type SimBlob } from "./blob-disk.ts";

/** In a job's `env`: the size of its files, and a word that identifies them. */
export const FILES_BYTES = "FILES_BYTES";
export const FILES_TAG = "FILES_TAG";
/** In a job's `env`: the inputs that it was promised, as `DIRECTORY=TEXT,…`, and its upload. */
export const EXPECTS = "EXPECTS";
export const EXPECTS_UPLOAD = "EXPECTS_UPLOAD";

/** The content of the files that a successful job or array element leaves. */
export const writtenBy = (tag: string, index = ""): string => `${tag}/${index}`;

export type LeftBlob = SimBlob & { readonly content: SealedContent };

/** What a finished task has left with its task host. */
export function dataOf({ request: { attemptId, spec }, status }: SimTask): readonly LeftBlob[] {
  const output = { id: packOf(`${attemptId} output`), sizeBytes: status.stdoutBytes };
  const left: LeftBlob[] = output.sizeBytes > 0 ? [{ ...output, content: "output" }] : [];
  if (!leavesFiles(spec) || status.startedAt === null || status.end === "agent-fault") return left;
  const isComplete = status.end === "exited" && status.exitCode === 0;
  const text = isComplete
    ? writtenBy(spec.env[FILES_TAG] ?? "", spec.env["NL_ARRAY_INDEX"])
    : "partial";
  const sizeBytes = Number(spec.env[FILES_BYTES] ?? 100);
  return [...left, { id: packOf(`${attemptId} files`), sizeBytes, text, content: "files" }];
}
