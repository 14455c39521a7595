import type { NodeId } from "../ids.ts";

/** What the leader observes of the nodes, and the state does not record. */
export type Impairments = {
  /** Nodes that do not respond, in addition to those that the state has marked as lost. */
  readonly down: ReadonlySet<NodeId>;
  readonly lowOnDisk?: ReadonlySet<NodeId>;
  /** By server: the others to which it cannot connect. */
  readonly unreachable?: ReadonlyMap<NodeId, readonly NodeId[]>;
};

/** What stops if a machine is lost. `Losses` in cluster.proto describes the fields. */
export type Losses = {
  readonly machines: MachineLoss[];
  readonly stopped: StoppedSchedule[];
  readonly differences: SettingDifference[];
  readonly unpublished: string[];
  readonly loopback: string[];
  readonly adoptedKeepMillis?: number | undefined;
};

export type MachineLoss = {
  readonly name: string;
  readonly nodes: string[];
  readonly servers: string[];
  readonly voters: string[];
  readonly down: boolean;
  readonly quorumLost: boolean;
  readonly schedules: string[];
  readonly templates: string[];
  readonly keptFiles: string[];
  readonly notifications: boolean;
  readonly signOn: boolean;
  readonly backups?: boolean | undefined;
  readonly sharesHostWith: string[];
};

export type StoppedSchedule = { readonly name: string; readonly reason: string };

export type SettingDifference = {
  readonly setting: string;
  readonly groups: { readonly nodes: string[] }[];
};
