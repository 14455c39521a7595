import type { Client } from "../../engine/client/client.ts";
import { UNREAD } from "../cli/interrupted.ts";
import type { World } from "../cli/world.ts";

/** The first interrupt cancels the job, as docker run does; the second stops waiting. */
export function cancelOnInterrupt(
  client: Pick<Client, "cancelJob">,
  jobId: string,
  world: World,
): () => void {
  const { interrupted } = world;
  const cancel = () => {
    if (interrupted.reason !== UNREAD) {
      world.err(`\nnl: cancelling ${jobId}; press Ctrl-C again to exit without waiting\n`);
    }
    void client.cancelJob(jobId).then((answer) => {
      if (!answer.ok) world.err(`nl: ${answer.error.message}\n`);
    });
  };
  if (interrupted.aborted) cancel();
  else interrupted.addEventListener("abort", cancel, { once: true });
  return () => interrupted.removeEventListener("abort", cancel);
}
