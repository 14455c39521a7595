import { EVENTS_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { type LogCommand, summarize } from "../log-command.ts";
import { addNodeNotification } from "../notifications/add-notifications.ts";
import { addEvent, leaderEvent, nodeEvent, REMOVED } from "./cluster-event.ts";
import { NODE_HEALTH, type NodeHealth } from "./node-health.ts";

/** A node as the leader sees it. Apply acts on the difference, so a repeat changes nothing. */
export type NodeObservation = {
  readonly nodeId: NodeId;
  readonly status: string;
  readonly cause: string;
  /** Every alert that is firing. */
  readonly alerts: readonly { readonly kind: string; readonly detail: string }[];
};

type RecordEvents = {
  readonly kind: "record-events";
  /** The term in which the proposer became the leader; 0 if that is already recorded. */
  readonly term: number;
  readonly nodes: readonly NodeObservation[];
};

/** For the alerts that a node's status does not show. */
const RESOLUTIONS: Readonly<Record<string, string>> = {
  clock: "its clock agrees with the other servers",
  clocks_disagree: "its clock no longer makes schedules wait",
  copy: "it no longer reports a second machine with its identity",
  diverged: "it no longer reports another copy of the cluster",
};

export const RECORD_EVENTS: LogCommand<RecordEvents, "recordEvents"> = {
  kind: "record-events",
  level: EVENTS_LEVEL,
  describe: ({ term, nodes }) => {
    const statuses = nodes.map(({ nodeId, status }) => `${nodeId} ${status}`);
    return `record ${summarize(term === 0 ? statuses : [`term ${term}`, ...statuses], String)}`;
  },
  apply: applyRecordEvents,
};

function applyRecordEvents(applying: Applying, { term, nodes }: RecordEvents): Outcome {
  if (term !== 0) addEvent(applying, leaderEvent(applying.principal.replace(/^node\//, ""), term));
  for (const observed of nodes) recordNode(applying, observed);
  return applying.done();
}

function recordNode(applying: Applying, observed: NodeObservation): void {
  const { nodeId: id, status, cause } = observed;
  const before = applying.state.records(NODE_HEALTH).get(id);
  if (status !== (before?.status ?? REMOVED)) addEvent(applying, nodeEvent(id, status, cause));
  const alerts = changeAlerts(applying, before?.alerts ?? [], observed);
  if (status === REMOVED) applying.remove(NODE_HEALTH, id);
  else applying.put(NODE_HEALTH, { id, status, alerts });
}

function changeAlerts(
  applying: Applying,
  before: NodeHealth["alerts"],
  { nodeId: node, status, alerts }: NodeObservation,
): NodeHealth["alerts"] {
  for (const { kind, since } of before) {
    if (alerts.some((alert) => alert.kind === kind)) continue;
    const resolution = RESOLUTIONS[kind] ?? `its status is ${status}`;
    const detail = status === REMOVED ? "it left the cluster" : resolution;
    addNodeNotification(applying, { node, kind, state: "resolved", detail, since });
  }
  return alerts.map(({ kind, detail }) => {
    const firing = before.find((alert) => alert.kind === kind);
    if (firing !== undefined) return firing;
    addNodeNotification(applying, { node, kind, state: "firing", detail, since: applying.at });
    return { kind, detail, since: applying.at };
  });
}
