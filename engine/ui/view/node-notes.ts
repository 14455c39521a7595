import type { Node } from "../../client/client.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { formatDuration } from "../../lib/time/format-duration.ts";
import { type NodeStatus, statusOf } from "../../model/node/node-status.ts";
import { formatAge } from "./format.ts";
import { nodeNames, problemsFirst } from "./node-order.ts";

/** With more affected nodes than this, one sentence names them. */
export const NODE_NOTES_MAX = 3;

/** The cause of each status that has one, worst first. Nodes that cannot be reached come before. */
export function nodeNotes(nodes: readonly Node[], now: number): readonly string[] {
  const sorted = problemsFirst(nodes);
  const unreachable = sorted.filter((node) => node.unreachable && node.liveness === "alive");
  const names = (some: readonly Node[]): string => nodeNames(some.map(({ id }) => id));
  const others = unreachable.slice(NODE_NOTES_MAX);
  const explained = sorted.filter((node) => statusOf(node).cause !== "");
  const groups = Map.groupBy(explained, (node) => statusOf(node).status);
  groups.delete("retired");
  groups.delete("offline");
  return [
    ...unreachable.slice(0, NODE_NOTES_MAX).map((node) => node.unreachable ?? ""),
    ...(others.length > 0 ? [`${names(others)} cannot be reached either`] : []),
    ...[...groups].flatMap(([status, group]) =>
      group.length > NODE_NOTES_MAX
        ? [`${names(group)}: ${status === "ready" ? "failures cluster there" : status}`]
        : group.map((node) => nodeNote(node, now)),
    ),
  ].map(cleanLine);
}

const VERBS: Partial<Readonly<Record<NodeStatus, string>>> = {
  "no driver": "has",
  "disk full": "reports",
};

function nodeNote(node: Node, now: number): string {
  const { status, cause } = statusOf(node);
  const subject = `${node.id} ${VERBS[status] ?? "is"} ${status}`;
  if (status === "draining" || status === "drained") {
    const disk = node.lowDisk && "its disk is almost full";
    const data = node.uncopiedData && `no other node could take ${node.uncopiedData}`;
    return [subject + drainText(node, now), disk, data].filter(Boolean).join("; ");
  }
  if (status === "failing") {
    const sentence = /[.?]$/.test(cause) ? cause : `${cause}.`;
    return `${subject}: ${sentence} It gets such jobs only as trials; nl undrain ${node.id} ends that`;
  }
  return status === "ready" ? `${subject}, but ${cause}` : `${subject}: ${cause}`;
}

function drainText({ drain, drainDeadlineAt, eligibility }: Node, now: number): string {
  if (drain === undefined) return "";
  const user = drain.principal.replace(/^user\//, "");
  const since = formatAge(now - drain.startedAt);
  const deadline = eligibility === "draining" ? `, ${deadlineText(drainDeadlineAt, now)}` : "";
  return `${deadline} (by ${user} ${since} ago)${drain.message === "" ? "" : `: ${drain.message}`}`;
}

function deadlineText(deadlineAt: number, now: number): string {
  if (deadlineAt === 0) return "no deadline";
  return deadlineAt > now ? `deadline in ${formatDuration(deadlineAt - now)}` : "deadline passed";
}
