/** A run's record stores its rejection as a code, which JSON keeps: `unknown-secret db`. */

const SENTENCES: Readonly<Record<string, (name: string) => string>> = {
  "unknown-secret": (name) => `secret ${name} does not exist`,
  "secret-of-others": (name) => `the schedule's owner is not allowed to use secret ${name}`,
  "over-quota": () => "the quota of unfinished jobs is reached",
  "queue-full": () => "the queue of the cluster is full",
  "key-taken": () => "another job holds its concurrency key",
  "job-conflict": () => "its id belongs to another job",
};

const FINAL_CODE = new RegExp(`(?<=^|: )(${Object.keys(SENTENCES).join("|")})(?: (\\S+))?$`);

/** The detail of a run, a backfill or an alert, with a sentence in place of such a code. */
export const rejectionText = (detail: string): string =>
  detail.replace(FINAL_CODE, (all, code: string, name = "") => SENTENCES[code]?.(name) ?? all);
