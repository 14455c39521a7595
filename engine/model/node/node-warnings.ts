/**
 * The warning of a node without a connected task host: it accepts no jobs, and its drivers are
 * unknown. `nl up` compares this text for the nodes that it has started.
 */
export const TASK_HOST_DISCONNECTED =
  "its task host is not connected: no job starts there (see the node's log)";
