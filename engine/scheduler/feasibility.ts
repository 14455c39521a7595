import { firstLack, type Need } from "../model/jobs/constraints.ts";
import { isFull } from "../model/limits.ts";
import { driverKind } from "../model/node/driver-capabilities.ts";
import { isPlainReserved } from "../model/node/plain-access.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import type { Demand, NodeRequirements } from "../state/store/demand.ts";
import type { Capacity } from "./capacity.ts";
import type { UnitObstacle } from "./missing-units.ts";
import { type TenureObstacle, tenureObstacle } from "./tenure-obstacle.ts";

/** Why a job cannot start on a node now. The first three groups need a change, not just time. */
export type Obstacle =
  | {
      readonly kind: "unregistered" | "lost" | "suspect" | "draining" | "not-a-worker" | "low-disk";
    }
  | { readonly kind: "joining" | "personal" | "outdated" }
  | { readonly kind: "no-driver"; readonly drivers: readonly string[] }
  | { readonly kind: "lacks"; readonly need: Need }
  | { readonly kind: "unlabelled"; readonly label: string }
  | { readonly kind: "fallback"; readonly preferred: string }
  | { readonly kind: "too-small"; readonly missing: Missing }
  | { readonly kind: "full"; readonly missing: Missing }
  | UnitObstacle
  | TenureObstacle;

/** The missing amount, in the resource's unit. */
export type Missing =
  | { readonly what: "slots"; readonly count: number }
  | { readonly what: "cpu"; readonly cpuMillis: number }
  | { readonly what: "memory"; readonly memoryBytes: number };

/** The first obstacle, or null when the job fits on this node now. */
export function obstacleFor(capacity: Capacity, demand: Demand): Obstacle | null {
  const permanent = permanentObstacle(capacity, demand);
  if (permanent !== null) return permanent;
  const missing = missingNow(capacity, demand);
  return missing === null ? null : { kind: "full", missing };
}

export const hasOversubscribedSlot = ({ oversubscribedCount }: Capacity): boolean =>
  !isFull("oversubscribedAttempts", oversubscribedCount);

function missingNow(capacity: Capacity, demand: Demand): Missing | null {
  if (demand.requirements.isOversubscribed)
    return hasOversubscribedSlot(capacity) ? null : { what: "slots", count: 1 };
  return missingFrom(demand, {
    slots: capacity.freeSlots,
    cpuMillis: capacity.freeCpuMillis,
    memoryBytes: capacity.memory.freeBytes,
  });
}

/** An obstacle that would remain even if the node were idle. */
export function permanentObstacle(capacity: Capacity, demand: Demand): Obstacle | null {
  const unsuited = unsuitedFor(capacity, demand.requirements);
  if (unsuited !== null) return unsuited;
  const missing = missingFrom(demand, capacity.node);
  return missing === null ? null : { kind: "too-small", missing };
}

/** An obstacle for every job with these requirements, however small. */
export function unsuitedFor(capacity: Capacity, requirements: NodeRequirements): Obstacle | null {
  if (!mayReceive(capacity.node, requirements)) return { kind: "personal" };
  const closed = closedTo(capacity);
  const isExempt = closed?.kind === "low-disk" && requirements.runsOnLowDisk === true;
  if (closed !== null && !isExempt) return closed;
  if (!hasDriver(capacity, requirements))
    return { kind: "no-driver", drivers: requirements.drivers };
  const need = firstLack(requirements.needs, capacity.node.labels, requirements.principal);
  if (need !== null) return { kind: "lacks", need };
  const label = requirements.requires.find((required) => !hasLabel(capacity.node, required));
  if (label !== undefined) return { kind: "unlabelled", label };
  const preferred = capacity.machines?.preferredTo(capacity, requirements);
  if (preferred !== undefined) return { kind: "fallback", preferred };
  if (isOutdated(capacity.node, requirements)) return { kind: "outdated" };
  return tenureObstacle(capacity, requirements.tenure);
}

/** Only a personal worker can be older than the cluster's feature level. */
export const isOutdated = (node: NodeRecord, { hereLevel = 0 }: NodeRequirements): boolean =>
  node.owner !== undefined && node.featureLevel < hereLevel;

/** `KEY=VALUE`, or `KEY` with any value. */
export function hasLabel(node: NodeRecord, label: string): boolean {
  const equals = label.indexOf("=");
  const name = equals === -1 ? label : label.slice(0, equals);
  const value = name === NAME_LABEL ? node.id : node.labels[name];
  return value !== undefined && (equals === -1 || value === label.slice(equals + 1));
}

/** The label that every node has. */
export const NAME_LABEL = "node";

/** An obstacle that keeps all new jobs off a node. */
export function closedTo(capacity: Capacity): Obstacle | null {
  const { node, isSuspect, isLowOnDisk, awaitsExemptionEnd } = capacity;
  if (!node.registered) return { kind: "unregistered" };
  if (!node.roles.includes("worker")) return { kind: "not-a-worker" };
  if (node.liveness === "lost") return { kind: "lost" };
  if (isSuspect) return { kind: "suspect" };
  if (node.drain !== null) return { kind: "draining" };
  if (awaitsExemptionEnd) return { kind: "joining" };
  return isLowOnDisk ? { kind: "low-disk" } : null;
}

export function hasDriver({ node }: Capacity, requirements: NodeRequirements): boolean {
  const { drivers, isRestricted } = requirements;
  if (!mayReceive(node, requirements)) return false;
  if (drivers.length > 0) return drivers.some((driver) => node.drivers.includes(driver));
  if (!isRestricted || !isPlainReserved(node.labels)) return node.drivers.length > 0;
  return node.drivers.some((driver) => driverKind(driver) !== "plain");
}

export function missingFrom(
  demand: Demand,
  has: { readonly slots: number; readonly cpuMillis: number; readonly memoryBytes: number },
): Missing | null {
  if (has.slots < 1) return { what: "slots", count: 1 - has.slots };
  if (has.cpuMillis < demand.cpuMillis) {
    return { what: "cpu", cpuMillis: demand.cpuMillis - has.cpuMillis };
  }
  if (has.memoryBytes < demand.memoryBytes) {
    return { what: "memory", memoryBytes: demand.memoryBytes - has.memoryBytes };
  }
  return null;
}
