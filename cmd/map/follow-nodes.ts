import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { CommandContext } from "../cli/world.ts";
import { followArray } from "./follow-array.ts";

/** Follows an `all_nodes` array, and names the nodes that it left out without being asked to. */
export async function followNodes(
  client: Client,
  jobId: string,
  { invocation, world }: CommandContext,
): Promise<number> {
  const printing = { inOrder: false, isTagged: true };
  const code = await followArray({ client, invocation, world, jobId, ...printing, cancels: true });
  if (world.interrupted.aborted) return code;
  const [found, listed] = await Promise.all([client.getJob(jobId), client.listNodes()]);
  const job = found.ok ? found.value.job : undefined;
  const spec = job?.spec;
  if (!listed.ok || !spec?.array?.items.length) return code;
  const chosen = new Set(spec.array.items);
  // A personal worker is meant only for its owner's jobs with `here`.
  const meant = listed.value.nodes.filter(
    ({ owner }) => !owner || (owner === job?.principal && spec.here),
  );
  for (const { id, drain } of meant.filter(({ id }) => !chosen.has(id))) {
    if (drain === undefined && spec.require.length > 0) continue;
    const why = drain === undefined ? "it cannot run this job" : "it is draining";
    world.err(`nl: ${cleanLine(id)} was left out: ${why}\n`);
  }
  return code;
}
