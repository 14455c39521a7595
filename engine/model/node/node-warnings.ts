/**
 * The warning of a node without a connected task host: it accepts no jobs, and its drivers are
 * unknown. `nl up` compares this text for the nodes that it has started.
 */
export const TASK_HOST_DISCONNECTED =
  "its task host is not connected: no job starts there (see the node's log)";

/** Starts the warning of a node whose jobs run in a sandbox, though not in the best one. */
export const SANDBOX_HINT = "jobs without an image run in";

/** Drops the hint that is true for as long as the node runs. `nl up` and `nl doctor` give it. */
export const withoutHints = (warnings: readonly string[]): readonly string[] =>
  warnings.filter((warning) => !warning.startsWith(SANDBOX_HINT));

/** Logged by an agent that exits with 78. `nl up` then does not advise another start. */
export const STAYS_STOPPED = "the cluster no longer accepts this node";

const DIVERGED = "another copy of this cluster is running on";

export const divergedWarning = (servers: readonly string[]): string =>
  `${DIVERGED} ${servers.join(", ")}, so schedules may run twice; stop the servers from before ` +
  "the recovery or restore (nl help standbys)";

export const isDivergedWarning = (warning: string): boolean => warning.startsWith(DIVERGED);
