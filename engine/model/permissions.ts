/** What a node allows jobs beyond their own sandbox. Anything not listed here is denied. */
export type Permissions = {
  /** Jobs may run as uid 0 of their container. */
  readonly rootUser: boolean;
  readonly hostNetwork: boolean;
  readonly gpus: boolean;
  /** Such as /dev/fuse. */
  readonly devices: readonly string[];
  /** Directories that any job may mount. Subdirectories are excluded, because jobs control them. */
  readonly folders: readonly { readonly path: string; readonly readOnly: boolean }[];
  /** Directories that jobs mount by name. */
  readonly volumes: Readonly<Record<string, string>>;
  /** Jobs may run without a sandbox. */
  readonly plain: boolean;
  /** If nl runs as root, tasks without a sandbox may run as root. */
  readonly plainAsRoot: boolean;
  /** The owner of this machine, or null. */
  readonly owner: Owner | null;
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

export const NO_PERMISSIONS: Permissions = {
  rootUser: false,
  hostNetwork: false,
  gpus: false,
  devices: [],
  folders: [],
  volumes: {},
  plain: false,
  plainAsRoot: false,
  owner: null,
  sealed: [],
};
