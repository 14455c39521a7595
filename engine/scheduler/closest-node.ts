import { conflictingLabels, lacks, type Need, offeredParent } from "../model/jobs/constraints.ts";
import { listedMachines } from "../model/jobs/machine-list.ts";
import {
  type NodeChange,
  remedyText,
  type SettingValue,
  settingFlags,
} from "../model/node/node-change.ts";
import { hostNameOf } from "../model/node/node-labels.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import type { Demand, NodeRequirements } from "../state/store/demand.ts";
import type { Capacity } from "./capacity.ts";
import {
  closedTo,
  hasDriver,
  hasLabel,
  missingFrom,
  NAME_LABEL,
  type Obstacle,
} from "./feasibility.ts";
import { missingWorker } from "./missing-worker.ts";

/** Everything that keeps a job off a node, where `permanentObstacle` gives only the first. */
export type NodeGap = {
  readonly node: NodeRecord;
  readonly closed: Obstacle | null;
  readonly labels: readonly string[];
  readonly needs: readonly Offer[];
  readonly lacksDriver: boolean;
  readonly isTooSmall: boolean;
};

type Remedy = { readonly remedy: string; readonly nodeChange?: NodeChange };

type Offer = Pick<Need, "what" | "setting" | "condition" | "machine">;

const WORKER_ROLE: Offer = { what: "the worker role", setting: ["roles", "server,worker"] };
const PLAIN: Offer = { what: "the plain driver", setting: ["allow", "plain"] };

export function nodeGap(capacity: Capacity, demand: Demand): NodeGap {
  const { node } = capacity;
  const { requirements } = demand;
  const closed = closedTo(capacity);
  // Only its name is known yet.
  if (!node.registered) {
    return { node, closed, labels: [], needs: [], lacksDriver: false, isTooSmall: false };
  }
  const isWorker = closed?.kind !== "not-a-worker";
  const lacksDriver = isWorker && !hasDriver(capacity, requirements);
  const lacksPlain = lacksDriver && requirements.drivers.includes("plain");
  return {
    node,
    closed: isWorker ? closed : null,
    labels: requirements.requires.filter((label) => !hasLabel(node, label)),
    needs: [
      ...(isWorker ? [] : [WORKER_ROLE]),
      ...lacks(requirements.needs, node.labels, requirements.principal),
      ...(lacksPlain ? [PLAIN] : []),
    ],
    lacksDriver: lacksDriver && !lacksPlain,
    isTooSmall: isWorker && missingFrom(demand, node) !== null,
  };
}

export const needsSettings = ({ labels, needs }: NodeGap): boolean =>
  labels.length + needs.length > 0;

/** The node that the job was most likely meant for. */
export const closestNode = (
  gaps: readonly NodeGap[],
  required: readonly string[],
): NodeGap | undefined =>
  gaps
    .filter(({ node }) => node.registered || required.includes(`${NAME_LABEL}=${node.id}`))
    .map((gap) => ({ gap, distance: distanceTo(gap) }))
    .toSorted((one, other) => compare(one.distance, other.distance))[0]?.gap;

/** Labels, size and files are facts about a machine, so they count for more than permissions. */
function distanceTo(gap: NodeGap): readonly number[] {
  const { node, closed, labels, needs, lacksDriver, isTooSmall } = gap;
  return [
    labels.filter(isBuiltIn).length,
    labels.length,
    Number(lacksDriver),
    Number(needsSettings(gap)),
    Number(isTooSmall),
    needs.filter((need) => need.machine !== undefined || need === WORKER_ROLE).length,
    Number(closed !== null),
    Number(needs.includes(WORKER_ROLE)),
    needs.length,
    // A label that has another value would be replaced.
    labels.filter((label) => hasLabel(node, label.replace(/=.*/, ""))).length,
  ];
}

const compare = (one: readonly number[], other: readonly number[]): number =>
  one.map((value, i) => value - (other[i] ?? 0)).find((difference) => difference !== 0) ?? 0;

/** No setting gives a node one of these labels. */
const isBuiltIn = (label: string): boolean =>
  label.startsWith(`${NAME_LABEL}=`) || label.startsWith("nl.");

/** What no node offers, and the steps after which the closest node accepts the job. */
export function missingSettings(
  closest: NodeGap,
  gaps: readonly NodeGap[],
  requirements: NodeRequirements,
): Remedy & { readonly words: string } {
  const required = requirements.requires;
  const conflict = conflictingLabels(required);
  if (conflict !== null) {
    const words = `no node can have both ${conflict.join(" and ")}`;
    return { words, remedy: "submit it with only one of them" };
  }
  const { labels, needs } = closest;
  const unknown = labels.filter((label) => !gaps.some(({ node }) => hasLabel(node, label)));
  const names = unknown.length === labels.length ? labels : required;
  const parts = [
    ...(names.length === 0 ? [] : [`with label ${names.join(" and ")}`]),
    ...(needs.length === 0 ? [] : [`that offers ${needs.map(({ what }) => what).join(" and ")}`]),
  ];
  const words = `waits for a node ${parts.join(" ")}`;
  if (labels.some(isBuiltIn)) return { words, remedy: "check the node's name: nl node ls" };
  const worker = missingWorker(
    gaps.map(({ node }) => node),
    requirements,
  );
  return { words, ...remedyFor(closest.node, changeFor(closest, gaps), worker) };
}

/** A new personal worker comes first, because it needs no administrator. */
function remedyFor(node: NodeRecord, change: NodeChange, worker: string | null): Remedy {
  if (node.owner !== undefined) {
    const restart = `on ${hostNameOf(node)}, run nl worker up ${settingFlags(change.settings)}`;
    return { remedy: worker ?? `${change.preface}${restart}` };
  }
  const first = worker === null ? "" : `${worker}; or, as an administrator: `;
  const nodeChange = { ...change, preface: `${first}${change.preface}` };
  return { remedy: remedyText(nodeChange), nodeChange };
}

function changeFor(closest: NodeGap, gaps: readonly NodeGap[]): NodeChange {
  const { node, needs } = closest;
  const settings = settingsFor(closest);
  const flags = settingFlags(settings);
  // The node is left out only if one kind of flag makes any node fit.
  const isForAnyNode =
    needs.length + Math.min(closest.labels.length, 1) === 1 &&
    gaps.every((gap) => gap.closed === null && settingFlags(settingsFor(gap)) === flags);
  const reopen = reopenCommand(closest);
  const parents = needs.flatMap(
    (need) =>
      [closest, ...gaps].flatMap((gap) => offeredParent(need, gap.node.labels) ?? [])[0] ?? [],
  );
  const preface = [
    ...[...new Set(parents)].map((path) => `mount the offered directory ${path} instead, or `),
    machineAlternative(closest, gaps),
    ...needs.map(({ condition }) => (condition === undefined ? "" : `${condition}, `)),
    reopen === null ? "" : `${reopen}, and `,
  ].join("");
  return { nodeId: isForAnyNode ? "" : node.id, settings, preface };
}

/** For a node that lacks the job's directory: the remedy that needs no shared storage. */
function machineAlternative({ node, needs }: NodeGap, gaps: readonly NodeGap[]): string {
  const names = listedMachines(needs.find((need) => need.machine)?.machine ?? "");
  const [first] = names;
  if (first === undefined) return "";
  if (gaps.every((gap) => !names.includes(hostNameOf(gap.node)))) {
    return `if ${first} was renamed, submit the job or its schedule again; otherwise add ${first} with nl cluster add, or `;
  }
  const host = hostNameOf(node);
  return needs.length === 1 && host !== ""
    ? `to use that path on ${host}, write machine: ${host} in a job file, or `
    : "";
}

function settingsFor({ labels, needs }: NodeGap): readonly SettingValue[] {
  const values = labels.map((label) => (label.includes("=") ? label : `${label}=true`));
  return [
    ...needs.map(({ setting: [name, value] }) => ({ name, value })),
    ...values.map((value) => ({ name: "label", value })),
  ];
}

/** Null if the node accepts jobs, or will do so by itself. */
export function reopenCommand({ node, closed }: NodeGap): string | null {
  const steps = [
    ...(closed?.kind === "lost" ? [`start ${node.id} again`] : []),
    ...(closed?.kind === "low-disk" ? [`free disk space on ${node.id}`] : []),
    ...(node.drain === null ? [] : [`nl undrain ${node.id}`]),
  ];
  return steps.length === 0 ? null : steps.join(", and ");
}
