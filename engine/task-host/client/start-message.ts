import { StartTaskRequest } from "../../../proto/gen/nl/v1/task_host.ts";
import { programSizeError, stringSizes } from "../../model/job-fields/program-size.ts";
import { failingRequest, type TaskRequest, type TaskSecret } from "../../platform/task-host.ts";
import { encodeRequest } from "../wire.ts";

/** A task host accepts a message of this size. */
const START_BYTES_MAX = 5 * 1024 * 1024;

/**
 * The message that starts a task, or that fails it if its parts are too large together. A host that
 * rejects a message for its size looks unavailable, so the start would be repeated for ever.
 */
export function startMessage(
  request: TaskRequest,
  secrets: readonly TaskSecret[] | undefined,
): { readonly message: StartTaskRequest; readonly bytes: Uint8Array } {
  const cause = programSizeError(stringSizes(request.spec));
  if (cause !== null) return failing(request, `${cause}: pass large results as artifacts`);
  const start = encoded(encodeRequest(request, secrets));
  return start.bytes.length > START_BYTES_MAX
    ? failing(request, "the command, variables and secrets exceed 5 MiB together: use an upload")
    : start;
}

const failing = (request: TaskRequest, cause: string): ReturnType<typeof startMessage> =>
  encoded(encodeRequest(failingRequest(request, cause)));

const encoded = (message: StartTaskRequest): ReturnType<typeof startMessage> => ({
  message,
  bytes: StartTaskRequest.encode(message).finish(),
});
