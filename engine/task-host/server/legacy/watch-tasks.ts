import type { ServerWritableStream } from "@grpc/grpc-js";
import type {
  WatchTasksRequest,
  TaskStatus as WireStatus,
} from "../../../../proto/gen/nl/v1/task_host.ts";
import type { Tasks } from "../../tasks/tasks.ts";
import { encodeStatus, SNAPSHOT_DONE } from "../../wire.ts";

/** An agent with more unread statuses than this is disconnected and lists all tasks again. */
const UNREAD_STATUSES_MAX = 10_000;

/** Sends the statuses to an agent of a release that has no sessions. */
export function watchTasks(
  call: ServerWritableStream<WatchTasksRequest, WireStatus>,
  tasks: Tasks,
  attach: (onLeave: () => void, list: () => void) => void,
): void {
  let unread = 0;
  const send = (status: WireStatus): void => {
    unread += 1;
    call.write(status, () => {
      unread -= 1;
    });
    if (unread > UNREAD_STATUSES_MAX) call.destroy();
  };
  const cancel = tasks.listen((status) => send(encodeStatus(status)));
  attach(cancel, () => {
    for (const status of tasks.list()) call.write(encodeStatus(status));
    send(SNAPSHOT_DONE);
  });
}
