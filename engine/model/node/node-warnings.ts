import { hostDirectory } from "./host-directories.ts";

/**
 * The warning of a node without a connected task host: it accepts no jobs, and its drivers are
 * unknown. Released clients compare this text, so it must not change.
 */
export const TASK_HOST_DISCONNECTED =
  "its task host is not connected: no job starts there " +
  `(see ${hostDirectory()}/task-host.log in its directory)`;
