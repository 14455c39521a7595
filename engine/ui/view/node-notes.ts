import type { Node } from "../../client/client.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import { formatDuration } from "../../lib/format-duration.ts";
import { nodeNames, problemsFirst } from "./node-order.ts";

/** With more affected nodes than this, one sentence names them. */
export const NODE_NOTES_MAX = 3;

/** Explains live nodes that cannot be reached, then those with a full disk, then drains. */
export function nodeNotes(nodes: readonly Node[], now: number): readonly string[] {
  const sorted = problemsFirst(nodes);
  const unreachable = sorted.filter((node) => node.unreachable && node.liveness === "alive");
  const full = sorted.filter(({ lowDisk }) => lowDisk);
  const drained = sorted.filter(({ drain }) => drain !== undefined);
  const names = (some: readonly Node[]): string => nodeNames(some.map(({ id }) => id));
  const others = unreachable.slice(NODE_NOTES_MAX);
  return [
    ...unreachable.slice(0, NODE_NOTES_MAX).map((node) => cleanLine(node.unreachable ?? "")),
    ...(others.length > 0 ? [`${names(others)} cannot be reached either`] : []),
    ...(full.length > NODE_NOTES_MAX
      ? [`${names(full)} accept no new jobs: their disks are almost full`]
      : full.map(({ id }) => `${id} accepts no new jobs: its disk is almost full`)),
    ...(drained.length > NODE_NOTES_MAX
      ? [`${names(drained)} are draining or drained`]
      : drained.flatMap((node) => (node.drain ? drainNote(node, node.drain, now) : []))),
  ];
}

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
