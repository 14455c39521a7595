/** One blob, as the order of deletion sees it. */
export type StoreItem = {
  readonly id: string;
  readonly owner: string;
  readonly createdAt: number;
  /** What it counts against the limit. */
  readonly bytes: number;
  /** Less than `bytes` for large output, whose head and tail stay. */
  readonly freedBytes: number;
  /** What its deletion returns to the disk at least. */
  readonly diskBytes: number;
  /** False if it may share a file with others, or if its head and tail stay. */
  readonly freesInode: boolean;
  readonly isArtifacts: boolean;
  /** It belongs to a `KeptRun`. */
  readonly isKept: boolean;
  /** Why it must stay for now: a job may read it, or it waits for its admission or second copy. */
  readonly claim: "none" | "needed" | "copying";
};

/** A run that `keep` retains, or one of the last runs of its schedule. */
export type KeptRun<Item> = {
  readonly bytes: number;
  /** Its scheduled time. */
  readonly at: number;
  readonly endedAt: number;
  /** It failed, was cancelled or was empty. */
  readonly isUnsuccessful: boolean;
  /** The last success, or the newest member of a series of files. */
  readonly isLastSuccess: boolean;
  /** It was started with its own parameter values, so it must not displace a regular run. */
  readonly hasOwnValues: boolean;
  readonly items: () => Iterable<Item>;
};

export type KeptSchedule<Item> = { readonly name: string; readonly runs: readonly KeptRun<Item>[] };

export type StoreUser<Item> = {
  readonly principal: string;
  readonly ordinaryBytes: number;
  /** What is not kept, in the order in which the user gives it up. */
  readonly ordinary: () => Iterable<Item>;
  readonly schedules: readonly KeptSchedule<Item>[];
  /** The newest artifacts of each schedule, and of the unscheduled jobs. */
  readonly latest: readonly Item[];
};

/** The contents of one node's store. Its lists are lazy, because most decisions read few items. */
export type Store<Item extends StoreItem> = {
  readonly users: readonly StoreUser<Item>[];
  /** The copies that enough other holders have, in the order in which they are dropped. */
  readonly redundant: () => Iterable<Item>;
  /** Whether the data would survive elsewhere if this node gave up its copy. */
  readonly isSafe: (item: Item) => boolean;
};

export type StoreLimit = {
  readonly limitBytes: number;
  /** `store-limit` is not set or exceeds the disk, so the limit is a share of the available space. */
  readonly followsDisk: boolean;
};
