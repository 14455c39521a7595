import { uploadBlob } from "../../model/blobs/blob-id.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import type { JobDataOptions } from "../host-with-job-data.ts";
import type { Staged } from "../input-stager.ts";

/** A leader below feature level 6 has combined all inputs into one upload. */
export function stageForOlderLeader(
  options: JobDataOptions,
  request: TaskRequest,
  done: (staged: Staged) => void,
): void {
  const { keeper, servers, timers } = options;
  const { attemptId, spec } = request;
  if (spec.upload === "") {
    timers.soon(() => done({ kind: "ready", request, release: () => {} }));
    return;
  }
  const id = uploadBlob(spec.upload);
  const release = keeper.inventory.pin([id]);
  keeper.fetcher.fetch([{ id, sizeBytes: 0, sources: servers() }], attemptId, (failures) => {
    const detail = failures.get(id);
    if (detail !== undefined) release();
    done(detail === undefined ? { kind: "ready", request, release } : { kind: "unknown", detail });
  });
}
