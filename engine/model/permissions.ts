/** What a node lets jobs have beyond a sandbox of their own. Everything is refused unless it is here. */
export type Permissions = {
  /** Jobs may run as uid 0 of their container. */
  readonly rootUser: boolean;
  readonly hostNetwork: boolean;
  readonly gpus: boolean;
  /** Such as /dev/fuse. */
  readonly devices: readonly string[];
  /** Directories that any job may mount: exactly these, for what lies below is written by jobs. */
  readonly folders: readonly { readonly path: string; readonly readOnly: boolean }[];
  /** Directories by the names that jobs know them by. */
  readonly volumes: Readonly<Record<string, string>>;
  /** Jobs may run without a sandbox. */
  readonly plain: boolean;
  /** Tasks without a sandbox may run where nl is root, and then as root. */
  readonly plainAsRoot: boolean;
  /** Whose machine this is; null = nobody's in particular. */
  readonly owner: Owner | null;
  /** Directories of nl itself, which are never mounted. */
  readonly sealed: readonly string[];
};

/** With the admin role, may mount any directory and use the host network, as this local user. */
export type Owner = {
  /** As a job names it: `user/alice`. */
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
