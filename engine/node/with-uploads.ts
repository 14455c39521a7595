import { WorkerService } from "../../proto/gen/nl/v1/worker.ts";
import type { CallServer } from "../api/nodes/control-link.ts";
import { err } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import type { TaskHost, TaskRequest } from "../platform/task-host.ts";
import type { UploadStore } from "../platform/upload-store.ts";

type Uploads = Pick<UploadStore, "read" | "put">;

/**
 * Fetches a job's upload to a worker node before the job starts. If that fails, the start is
 * rejected, and the leader orders it again until the start timeout.
 */
export function withUploads(worker: TaskHost, call: CallServer, uploads: Uploads): TaskHost {
  const fetchAndStart = async (...[request, done, secrets]: Parameters<TaskHost["startTask"]>) => {
    const error = await fetchUpload(uploads, call, request.spec.upload).catch((cause: unknown) =>
      nlError("unreachable", String(cause)),
    );
    if (error === null || isLost(request, error)) worker.startTask(request, done, secrets);
    else done(err({ kind: "refused", detail: `cannot fetch its input files: ${error.message}` }));
  };
  return {
    start: (onEvent) => worker.start(onEvent),
    startTask: (request, done, secrets) => {
      const isReady = request.spec.upload === "" || (request.missing ?? "") !== "";
      if (isReady) worker.startTask(request, done, secrets);
      else void fetchAndStart(request, done, secrets);
    },
    stopTask: (stop, done) => worker.stopTask(stop, done),
    decline: (declined, done) => worker.decline(declined, done),
    removeTask: (attemptId, done) => worker.removeTask(attemptId, done),
    renewLease: (lease) => worker.renewLease(lease),
    stop: () => worker.stop(),
  };
}

/**
 * Whether a retry is pointless, so that the task host should fail the attempt. The inputs from
 * dependencies exist only on the leader, but the next leader stages them again.
 */
const isLost = ({ spec }: TaskRequest, { code }: NlError): boolean =>
  code === "not_found" && spec.after.length === 0;

/** Fetches from any server. Returns null once the upload is on this node. */
async function fetchUpload(
  uploads: Uploads,
  call: CallServer,
  hash: string,
): Promise<NlError | null> {
  const { path, requestSerialize, responseDeserialize } = WorkerService.readUpload;
  if ((await uploads.read(hash, 0)) !== null) return null;
  for (let offset = 0; ; ) {
    const answer = await call(path, requestSerialize({ hash, offset }));
    if (!answer.ok) return answer.error;
    const { data, totalBytes } = responseDeserialize(Buffer.from(answer.value));
    const taken = await uploads.put({ hash, totalBytes, offset, data });
    if (!taken.ok) return taken.error;
    if (taken.value.complete) return null;
    if (taken.value.offset === offset && data.length === 0) {
      return nlError("unreachable", "the transfer stopped");
    }
    offset = taken.value.offset;
  }
}
