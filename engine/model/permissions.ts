import { NO_GPUS, type NodeGpus } from "./node/gpus.ts";

/** What a node allows jobs beyond their own sandbox. Anything not listed here is denied. */
export type Permissions = {
  /** Jobs may run as uid 0 of their container. */
  readonly rootUser: boolean;
  /** IDs of this node's accounts and groups that any job may use together with a shared mount. */
  readonly uids: readonly number[];
  readonly gids: readonly number[];
  readonly hostNetwork: boolean;
  readonly gpus: boolean;
  readonly offeredGpus: NodeGpus;
  /** Such as /dev/fuse. */
  readonly devices: readonly string[];
  /** Directories that any job may mount. Subdirectories are excluded, because jobs control them. */
  readonly folders: readonly { readonly path: string; readonly readOnly: boolean }[];
  /** Directories that jobs mount by name. */
  readonly volumes: Readonly<Record<string, string>>;
  /** The names of those volumes in which each user has a directory that no other user's job sees. */
  readonly perUserVolumes: readonly string[];
  /** Files and directories in /etc that every process sandbox gets, in addition to the usual ones. */
  readonly etcPaths: readonly string[];
  /** Jobs may run without a sandbox. */
  readonly plain: boolean;
  /** If nl runs as root, tasks without a sandbox may run as root. */
  readonly plainAsRoot: boolean;
  /** The owner of this machine, or null. */
  readonly owner: Owner | null;
  /** The users whose jobs may use `here`. */
  readonly accounts: readonly Account[];
  /** The host name, which jobs with `here` use to select the machine they were submitted from. */
  readonly machine: string;
  /** Directories that have the same contents on other machines, with their subdirectories. */
  readonly shared: readonly string[];
  /** nl's own directories, which are never mounted. */
  readonly sealed: readonly string[];
};

/** An owner with the admin role may mount any directory and use the host network, as this user. */
export type Owner = {
  /** The owner's principal, such as `user/alice`. */
  readonly principal: `user/${string}`;
  readonly uid: number;
  readonly gid: number;
};

/** The Unix account that runs one user's jobs with `here`. */
export type Account = {
  readonly principal: string;
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
  /** It is root or nl's own account, which can read nl's keys. */
  readonly needsAdmin: boolean;
};

export const NO_PERMISSIONS: Permissions = {
  rootUser: false,
  uids: [],
  gids: [],
  hostNetwork: false,
  gpus: false,
  offeredGpus: NO_GPUS,
  devices: [],
  folders: [],
  volumes: {},
  perUserVolumes: [],
  etcPaths: [],
  plain: false,
  plainAsRoot: false,
  owner: null,
  accounts: [],
  machine: "",
  shared: [],
  sealed: [],
};

/** The per-user volume that the nodes of `nl up` offer, and its directory in the cluster's. */
export const USER_CACHE = "user-cache";
