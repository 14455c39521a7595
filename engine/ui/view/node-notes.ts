import type { Node } from "../../client/client.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import { formatDuration } from "../../lib/format-duration.ts";

/** Explains why nodes accept no new jobs: one sentence per drain or full disk. */
export const nodeNotes = (nodes: readonly Node[], now: number): readonly string[] =>
  nodes.flatMap((node) => {
    const notes = [];
    if (node.drain !== undefined) notes.push(drainNote(node, node.drain, now));
    if (node.lowDisk) notes.push(`${node.id} accepts no new jobs: its disk is almost full`);
    return notes;
  });

function drainNote(
  { id, eligibility }: Node,
  { startedAt, principal, message }: NonNullable<Node["drain"]>,
  now: number,
): string {
  const user = principal.replace(/^user\//, "");
  const since = formatDuration(Math.max(0, now - startedAt));
  const why = message === "" ? "" : `: ${cleanLine(message)}`;
  return `${id} is ${eligibility} (requested by ${cleanLine(user)} ${since} ago)${why}`;
}
