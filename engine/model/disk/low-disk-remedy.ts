/** Both work while the disk is low: the node still accepts deletions, and `nl doctor` only reads. */
export const lowDiskRemedy = (node: string): string =>
  `free disk space, or delete finished jobs with nl rm; nl doctor --node ${node} shows what uses the space`;
