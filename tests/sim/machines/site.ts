import type { NodeId, PeerId } from "../../../engine/model/ids.ts";
import type { NodeLabels } from "../../../engine/model/jobs/constraints.ts";
import { INSTANCE_LABEL } from "../../../engine/model/node/instance.ts";
import { machineIdLabels } from "../../../engine/model/node/machine-id.ts";
import type { Machine } from "../node/machine.ts";
import type { SimWorker } from "../node/sim-worker.ts";

/** The label with the true machine of a node. Jobs require it, and nl gives it no meaning. */
export const SITE_LABEL = "site";

/** A real machine. The simulator's `Machine` is only one node's part of it. */
export type Site = { readonly name: string; bootCount: number; isLost: boolean };

export type SiteNode = {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly site: Site;
  readonly machine: Machine;
  /** Null for a server. */
  readonly worker: SimWorker | null;
};

export const siteLabels = ({ name, bootCount }: Site, nodeId: NodeId): NodeLabels => ({
  [SITE_LABEL]: name,
  "nl.machine": name,
  "nl.account/user/sim:admin": "",
  ...machineIdLabels(`${name} ${bootCount}`, { account: "sim", directory: nodeId }),
});

export const siteInstance = ({ name, bootCount }: Site, nodeId: NodeId): string =>
  `${name} ${bootCount} ${nodeId}`;

export const workerLabels = (site: Site, nodeId: NodeId): NodeLabels => ({
  ...siteLabels(site, nodeId),
  [INSTANCE_LABEL]: siteInstance(site, nodeId),
});

export const siteAddress = ({ name }: Site, peerId: number): string => `${name}:${7170 + peerId}`;

export const sitesOf = (nodes: readonly SiteNode[]): readonly Site[] => [
  ...new Set(nodes.map(({ site }) => site)),
];
