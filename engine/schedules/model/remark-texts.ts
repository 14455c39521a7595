type Facts = {
  readonly schedule: string;
  readonly step: string;
  readonly cause: string;
  readonly others: readonly string[];
};

/** The remarks that only level 11 makes. Its records still have them. */
export const TEXTS_BEFORE_12 = {
  /** `cause` lists files or patterns. */
  "unchanged-files": ({ step, cause }: Facts) => ({
    message: `${step} did not keep unchanged files: ${cause}`,
    remedy: "touch the files that belong to the run, and move the others away from its patterns",
  }),
  "moved-files": ({ step, cause }: Facts) => ({
    message: `${step} did not keep unchanged files, which an earlier attempt or run may have left: ${cause}`,
    remedy: `if they belong to the run, let ${step} touch them, and run it again`,
  }),
  /** `others` is the time of the first run that did not deliver its range. */
  "passed-files": ({ step, cause, schedule, others: [since] }: Facts) => ({
    message: `the cursor advanced although ${step} did not keep unchanged files: ${cause}`,
    remedy: `if the failed or held runs since ${since} wrote them, let ${step} touch the files of its range, and repeat it: nl schedule run ${schedule} --previous-result VALUE`,
  }),
  /** `cause` lists files. */
  "resumed-files": ({ step, cause }: Facts) => ({
    message: `${step} kept files of a failed attempt: ${cause}`,
    remedy: `check them; let ${step} delete such files when it starts, or touch those that are complete`,
  }),
  /** `cause` lists links. */
  "unfollowed-link": ({ step, cause }: Facts) => ({
    message: `${step} did not keep the files behind a link: ${cause}`,
    remedy: "to follow a link, write its name in a pattern of artifacts",
  }),
  /** `cause` lists patterns. */
  "unmatched-artifacts": ({ step, cause }: Facts) => ({
    message: `${step} kept no files for ${cause}`,
    remedy:
      "unless they are optional, correct its artifacts; a pattern can have *, but no variable",
  }),
  /** `step` and `cause` are needed schedules. */
  "quiet-need": ({ step, cause }: Facts) => ({
    message: `the work of ${cause} waits until ${step} has work too`,
    remedy: `to run without ${step}, remove it from needs`,
  }),
  /** `cause` is the time of the failed run. */
  "failed-need": ({ step, cause, schedule }: Facts) => ({
    message: `a repair of ${step} of ${cause} will not start it`,
    remedy: `if later runs have not done that work, repair it, and then backfill ${schedule} for this time`,
  }),
};
