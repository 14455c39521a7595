/** What an entry means for the kept runs of one schedule. The leader knows which runs are kept. */
export type KeepNote = {
  readonly schedule: string;
  readonly detail: string;
  /** The kept blobs or jobs that the entry is to delete. Without any, the runs are only at risk. */
  readonly lostIds: readonly string[];
  /** They include the newest files of a series, so it sends a message however recent the last one is. */
  readonly isUrgent?: boolean | undefined;
};
