/** What each field of a schedule says, for people. What is not here belongs to its job. */
export const SCHEDULE_WORDS = {
  cron: "minute, hour, day, month and weekday, or `@daily` and the like",
  every: "instead of `cron`: a pause between two starts, such as 10m",
  at: "instead of `cron`: once, such as 2026-12-24 18:00",
  timezone: "where `cron` and `at` are read (UTC), such as Europe/Paris",
  overlap:
    "while the last start still runs: `skip` this one, `queue` (up to 100), `replace` that one, or `allow` both",
  catch_up:
    "of starts that were missed: the `latest`, `all` (up to 100), `none`, or a number of the newest",
  jitter: "each start comes later by a part of this, so that not all begin at once (0)",
  paused: "true or false; without it, as it is",
  jobs: "several jobs, by name; without it the job's own fields stand here",
} as const;
