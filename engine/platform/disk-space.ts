/** Free space on the disk of this node's data directory, polled periodically. */
export interface DiskSpace {
  /** Null while there is enough space; otherwise a message for users. */
  shortage(): string | null;
  /** Measured now: the free space above the level at which a shortage ends. Null if unknown. */
  spareBytes(): number | null;
  /** Starts polling. `onChange` is called when space becomes low and when it recovers. */
  start(onChange: () => void): void;
  stop(): void;
}
