import { hostDirectory } from "./node/host-directories.ts";

/** A node says this while no task host is connected to it: it takes no work, and its drivers are unknown. */
export const TASK_HOST_AWAY =
  "its task host is not connected: no job starts there " +
  `(see ${hostDirectory()}/task-host.log in its directory)`;
