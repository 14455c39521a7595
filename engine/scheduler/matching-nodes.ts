import { err, ok, type Result } from "../lib/result.ts";
import { EVERY_NODE_LEVEL } from "../model/feature-level.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { isShared, machineName } from "../model/jobs/here.ts";
import { listedMachines } from "../model/jobs/machine-list.ts";
import type { ClusterView, Job, NodeRecord } from "../state/cluster-state.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import { capacitiesOf, demandOf } from "./capacity.ts";
import { hasLabel, unsuitedFor } from "./feasibility.ts";
import { reasonFor } from "./reason-for.ts";
import { idleNodes } from "./unmet-demands.ts";

/**
 * The items of an `all_nodes` array: each node that it is meant for, by name. One that cannot run
 * its element still counts, so that the array does not succeed without it (ADR-0184).
 */
export function matchingNodes(view: ClusterView, job: Job): Result<readonly string[], string> {
  const { requirements } = demandOf(job);
  const nodes = capacitiesOf({ view }).map((capacity) => {
    const node = { ...capacity.node, liveness: "alive" } as const;
    const obstacle = unsuitedFor({ ...capacity, node, machines: null }, requirements);
    return { node: capacity.node, obstacle };
  });
  const all = nodes.map(({ node }) => node);
  const matching = skipsUnsuited(view, specOf(job.spec))
    ? nodes.filter(({ obstacle }) => obstacle === null).map(({ node }) => node.id)
    : intendedNodes(view, job, all);
  if (matching.length > 0) return ok(matching);
  const [first] = nodes;
  const example = first?.obstacle ? `; ${first.node.id}: ${reasonFor(first.obstacle)}` : "";
  return err(`no node matches${example}`);
}

export const skipsUnsuited = (view: ClusterView, spec: JobSpec): boolean =>
  spec.skipUnsuited || view.featureLevel < EVERY_NODE_LEVEL;

/** A server without the worker role, and a node that joins or leaves, are meant for no job. */
function intendedNodes(view: ClusterView, job: Job, all: readonly NodeRecord[]): readonly string[] {
  const { here, machine } = specOf(job.spec);
  const demand = demandOf(job);
  const { requires } = demand.requirements;
  const workers = all
    .filter(
      ({ registered, roles, seat }) => registered && roles.includes("worker") && seat !== "leaving",
    )
    .filter((node) => mayReceive(node, demand.requirements));
  const required = workers.filter((node) => requires.every((label) => hasLabel(node, label)));
  if (here === "") return required.map(({ id }) => id);

  const named = listedMachines(machine);
  const hostOf = ({ labels }: NodeRecord): string => machineName(labels);
  const shares = ({ labels }: NodeRecord): boolean => isShared(here, labels);
  const suitable = new Set(idleNodes(view).suitableFor(demand));
  const rank = (node: NodeRecord): number =>
    2 * Number(!suitable.has(node)) + Number(node.liveness === "lost" || node.drain !== null);
  const meant = required.filter((node) => named.includes(hostOf(node)) || shares(node));
  const chosen = [...Map.groupBy(meant, hostOf).values()].map(
    (nodes) => nodes.reduce((best, node) => (rank(node) < rank(best) ? node : best)).id,
  );
  // The element of a machine without a node fails. A shared directory needs no node at the caller's.
  const missing = named.filter(
    (name) => !workers.some((one) => hostOf(one) === name || shares(one)),
  );
  return [...new Set([...chosen, ...missing])];
}
