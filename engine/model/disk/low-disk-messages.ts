/** Both work while the disk is low: the node still accepts deletions, and `nl doctor` only reads. */
export const lowDiskRemedy = (node: string): string =>
  `free disk space, or delete finished jobs with nl rm; nl doctor --node ${node} shows what uses the space`;

const REJECTS_JOBS = "the node accepts no new jobs";

export const lowDiskWarning = (directory: string, freeMib: number, wantedMib: number): string =>
  `only ${freeMib} MiB free on the disk of ${directory}: ${REJECTS_JOBS} until ${wantedMib} MiB are free`;

/** A node's status has its warnings as text only. */
export const isLowDiskWarning = (warning: string): boolean => warning.includes(REJECTS_JOBS);
