export const LOG_LINES = 200;
export const LOG_LINES_MAX = 10_000;

/** A node stops its checks after this time. They start jobs and measure the data directory. */
export const CHECK_MILLIS_MAX = 60_000;

/** `note` explains why requested lines are missing, and is otherwise empty. */
export type LogTail = { readonly lines: string[]; readonly note: string };

export type NodeFindings = {
  readonly findings: Record<"check" | "state" | "detail" | "fix", string>[];
};
