import { NO_GPUS } from "./gpus.ts";

/** What a node allows jobs beyond their own sandbox. Anything not listed here is denied. */
export type Permissions = Readonly<typeof NO_PERMISSIONS>;

export const NO_PERMISSIONS = {
  /** Jobs may run as uid 0 of their container. */
  rootUser: false,
  /** IDs of this node's accounts and groups that any job may use together with a shared mount. */
  uids: [] as readonly number[],
  gids: [] as readonly number[],
  hostNetwork: false,
  gpus: false,
  offeredGpus: NO_GPUS,
  /** Such as /dev/fuse. */
  devices: [] as readonly string[],
  /** Directories that any job may mount. Subdirectories are excluded, because jobs control them. */
  folders: [] as readonly { readonly path: string; readonly readOnly: boolean }[],
  /** Directories that jobs mount by name. */
  volumes: {} as Readonly<Record<string, string>>,
  /** The names of those volumes in which each user has a directory that no other user's job sees. */
  perUserVolumes: [] as readonly string[],
  /** Files and directories in /etc that every process sandbox gets, in addition to the usual ones. */
  etcPaths: [] as readonly string[],
  /** Jobs may run without a sandbox. */
  plain: false,
  /** If nl runs as root, tasks without a sandbox may run as root. */
  plainAsRoot: false,
  /** The owner of this machine, or null. */
  owner: null as Owner | null,
  /** The users whose jobs may use `here`. */
  accounts: [] as readonly Account[],
  /** The host name, which jobs with `here` use to select the machine they were submitted from. */
  machine: "",
  /** Directories that have the same contents on other machines, with their subdirectories. */
  shared: [] as readonly string[],
  /** nl's own directories, which are never mounted. */
  sealed: [] as readonly string[],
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

/** The per-user volume that the nodes of `nl up` offer, and its directory in the cluster's. */
export const USER_CACHE = "user-cache";
