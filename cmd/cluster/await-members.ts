import type { Client, ListMembersResponse } from "../../engine/client/client.ts";
import type { WaitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { ProgressLine } from "../print/progress-line.ts";

const POLL_MILLIS = 250;
const CONTINUES = "the change continues in the background; check it with: nl cluster members";

/**
 * Polls the members until `pendingChange` returns null, showing its other results as progress. A failed
 * poll is retried, because leadership may be moving to another node.
 */
export async function awaitMembers(
  {
    client,
    world,
    limit,
  }: {
    readonly client: Pick<Client, "listMembers">;
    readonly world: World;
    readonly limit: WaitLimit;
  },
  pendingChange: (listed: ListMembersResponse) => string | null,
): Promise<void> {
  const progress = new ProgressLine(world);
  let waiting = "the cluster is not responding";
  try {
    for (;;) {
      const listed = await limit.within(client.listMembers());
      const pending = listed?.ok ? pendingChange(listed.value) : waiting;
      if (pending === null) return;
      waiting = pending;
      progress.show(null, waiting);
      if (world.interrupted.aborted) throw new Interrupted(CONTINUES);
      if (limit.signal.aborted) throw nlFailure("timed_out", `timed out: ${waiting}`, CONTINUES);
      await limit.within(Bun.sleep(POLL_MILLIS));
    }
  } finally {
    progress.clear();
  }
}
