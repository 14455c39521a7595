/** Schedule field descriptions for the manual and OpenAPI. All other fields belong to the job. */
export const SCHEDULE_DESCRIPTIONS = {
  description: "What the schedule does, for `nl schedule get`",
  cron: "Cron expression (minute, hour, day, month, weekday), or a shortcut such as `@daily`",
  every: "Interval between runs, such as 10m; use instead of `cron`",
  at: "Time of a single run, such as 2026-12-24 18:00; use instead of `cron`",
  timezone: "Time zone of `cron` and `at`, such as Europe/Paris (default UTC)",
  needs:
    "Your schedules whose latest runs must succeed first; without `cron`, the first sets the times",
  except: "Dates without a run, such as `[2026-12-25]`",
  webhook:
    "Enables `POST /v1/hooks/NAME`: `verify` (`github`, `standard` or `bearer`) and `secret`",
  overlap:
    "What to do if the previous run is unfinished: `skip` the new run, `queue` it (up to 100), `replace` the previous run, or `allow` both",
  catch_up: "Which missed runs to start: `latest`, `all`, `none`, or up to 99 of the most recent",
  jitter: "Maximum delay added to each run, to spread out start times (default 0)",
  alert:
    "When to alert: `no_success_for` (no run has succeeded for this long), `running_for` (a run is still running after this long) and `failing` (`true` reports repeated failures once)",
  paused: "`true` or `false`; if omitted, the schedule keeps its current state",
  parameters:
    "With `jobs`: a list of declarations, as in a template. With `type`: the values, by name",
  defaults: "Job fields that apply to every job in `jobs` and `finally`",
  jobs: "Several jobs, by name; for a single job, put its fields directly in the schedule",
  finally: "Jobs that run after all `jobs`, also after a failure, a cancellation or the `timeout`",
} as const;
