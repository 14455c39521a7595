import { type BlobId, uploadBlob } from "../../../../engine/model/blobs/blob-id.ts";
import type { TaskRequest } from "../../../../engine/platform/task-host.ts";
import { must } from "../../checker.ts";
import type { BlobDisk } from "../../store/blob-disk.ts";
import { EXPECTS, EXPECTS_UPLOAD } from "../../store/task-data.ts";

const NAME = "inputs are complete";

/**
 * No attempt starts with a missing or wrong input. What the workload promised is compared with the
 * node's disk, not with the replicated state.
 */
export function mustHaveInputs({ attemptId, spec, inputs }: TaskRequest, disk: BlobDisk): void {
  const staged = inputs === undefined ? undefined : disk.intact(inputs)?.staged;
  const upload = (spec.env[EXPECTS_UPLOAD] ?? "") as BlobId;
  if (upload !== "") {
    const given = inputs === undefined ? uploadBlob(spec.upload) : staged?.upload;
    const isRight = given === upload && disk.intact(upload) !== undefined;
    must(isRight, NAME, () => `${attemptId} starts on ${disk.nodeId} without its upload`);
  }
  const found = (staged?.parts ?? [])
    .map(({ directory, files }) => `${directory}=${disk.intact(files)?.text ?? "(unreadable)"}`)
    .join();
  const promised = spec.env[EXPECTS] ?? found;
  must(found === promised, NAME, () => `${attemptId} starts with [${found}], not [${promised}]`);
}
