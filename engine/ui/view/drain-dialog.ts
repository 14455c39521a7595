import type { Node } from "../../client/client.ts";
import { parseDeadline } from "../../documents/durations.ts";
import { shellQuote } from "../../lib/text/shell-word.ts";
import {
  allowedMillis,
  type DrainChange,
  deadlineText,
  drainRequest,
  isDefaultDeadline,
  quorumWarning,
} from "../../model/node/drain-request.ts";
import { namedNodes } from "../../model/node/named-node.ts";
import { silenceOf } from "../../model/node/node-status.ts";
import { hasVote } from "../../model/node/peer-role.ts";
import { counted } from "./format.ts";
import type { Model } from "./model.ts";
import { isUp, peerRows } from "./peer-rows.ts";
import { edited } from "./typing.ts";
import { type Dialog, DRAIN_FIELDS, type DrainFields } from "./ui-state.ts";

/** More nodes than this share one line. */
const NODE_LINES_MAX = 2;

/** An empty field is like a flag that `nl drain` was not given. */
export function drainDialog(
  fields: DrainFields,
  model: Model,
  focus: Dialog["focus"] = "no",
): Dialog {
  const names = fields.nodes.split(/[\s,]+/).filter(Boolean);
  const deadlineWord = fields.deadline.trim();
  const flags = [
    ...(deadlineWord === "" ? [] : [`--deadline ${deadlineWord}`]),
    ...(fields.reason === "" ? [] : [`--message ${shellQuote(fields.reason)}`]),
  ];
  const cli = ["nl drain", ...names, ...flags].join(" ");
  const dialog = { title: `Drain ${names.join(", ")}?`, cli, fields, focus };
  const invalid = (problem: string): Dialog => ({
    ...dialog,
    facts: [],
    warnings: [problem],
    effect: null,
  });
  const found = names.map((name) => namedNodes([...model.nodes.values()], name));
  const deadline = deadlineWord === "" ? null : parseDeadline(deadlineWord);
  for (const node of found) if (!node.ok) return invalid(node.error.message);
  if (names.length === 0) return invalid("name at least one node");
  if (deadline?.ok === false) return invalid("deadline: use a duration such as 90s or 2h, or none");
  const nodes = [...new Set(found.flatMap((node) => (node.ok ? node.value : [])))];
  const change = { deadline: deadline?.value ?? null, message: fields.reason || null };
  return { ...dialog, ...consequences(nodes, change, model) };
}

function consequences(
  nodes: readonly Node[],
  change: DrainChange,
  model: Model,
): Pick<Dialog, "facts" | "warnings" | "effect"> {
  const { status, updatedAt } = model;
  const requestOf = (node: Node) => drainRequest(node, change, updatedAt);
  const ids = nodes.map(({ id }) => id);
  const lines = nodes.map((node) => {
    const jobs = counted(node.running + node.assigned, "active job");
    return `${node.id}: ${jobs}, ${deadlineText(allowedMillis(node, requestOf(node)))}`;
  });
  // A new leader counts every peer as up for some seconds.
  const voters = peerRows(model).flatMap(({ id: nodeId, peer, status }) =>
    peer && hasVote(peer) ? { nodeId, isUp: isUp(peer) && status !== "down" } : [],
  );
  const active = nodes.reduce((sum, { running, assigned }) => sum + running + assigned, 0);
  return {
    facts: [
      ...(nodes.length > NODE_LINES_MAX ? [counted(active, "active job")] : lines),
      "no new job starts until nl undrain",
      ...deadlineFacts(nodes, change, updatedAt),
      ...(voters.length > 1 && ids.includes(status?.leaderId ?? "")
        ? ["leadership moves to another node"]
        : []),
    ],
    warnings: [
      voters.length > 1 && quorumWarning(voters, ids),
      ...nodes.map(silenceOf),
      ...nodes.map(({ id, uncopiedData }) => uncopiedData && `only ${id} has ${uncopiedData}`),
    ].flatMap((warning) => warning || []),
    effect: { kind: "drain", requests: nodes.map(requestOf) },
  };
}

/** A node that is being drained keeps its own deadline unless the field has one. */
function deadlineFacts(
  nodes: readonly Node[],
  change: DrainChange,
  now: number,
): readonly string[] {
  const facts = nodes.flatMap((node) => {
    const millis = allowedMillis(node, drainRequest(node, change, now));
    if (millis === null) return "running jobs are never stopped";
    if (isDefaultDeadline(node, change.deadline))
      return ["at the deadline, jobs that may restart move elsewhere", "the other jobs can finish"];
    return "at the deadline, every job is stopped";
  });
  return [...new Set(facts)];
}

/** Moves between the fields and edits them. Null if the key is for the buttons. */
export function editDrainDialog(dialog: Dialog, key: string, model: Model): Dialog | null {
  const { fields, focus } = dialog;
  if (fields === undefined || key === "escape") return null;
  const field = DRAIN_FIELDS.find((name) => name === focus);
  const stops = [...DRAIN_FIELDS, "yes"] as const;
  const at = stops.indexOf(field ?? "yes");
  const moved = (by: number): Dialog => ({
    ...dialog,
    focus: stops.at((at + by) % stops.length) ?? "no",
  });
  if (key === "up") return moved(-1);
  if (key === "down") return moved(1);
  if (field === undefined) return null;
  if (key === "tab") return moved(1);
  if (key === "return") return { ...dialog, focus: "yes" };
  return drainDialog({ ...fields, [field]: edited(fields[field], key) }, model, field);
}

/** Appends text to the field that has the focus, if one does. */
export function pasteInDialog(dialog: Dialog, text: string, model: Model): Dialog {
  const { fields, focus } = dialog;
  if (fields === undefined || focus === "no" || focus === "yes") return dialog;
  return drainDialog({ ...fields, [focus]: fields[focus] + text }, model, focus);
}
