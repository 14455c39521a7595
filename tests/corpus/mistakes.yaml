# Ordinary mistakes. Each name starts with the check that must reject it, or with `pipe` if its run
# must fail when the first program does. They were written for the purpose, so they show no frequency.
x-job: &job {cron: "0 2 * * *", here: ., timeout: 1h}
schedules:
  pipe-inline: {<<: *job, run: broken app | gzip >app.gz}
  pipe-to-another-host: {<<: *job, run: broken app.db .dump | ssh store 'cat >app.sql'}
  pipe-to-s3: {<<: *job, run: broken c data | aws s3 cp - s3://bucket/data.tar}
  pipe-before-an-upload: {<<: *job, run: broken app | gzip >app.gz && s3cmd put app.gz s3://bucket/}
  empty-sandbox-cleanup: {cron: "@daily", run: find /tmp -mtime +7 -delete}
  empty-sandbox-disk: {cron: "@daily", array: {all_nodes: true}, command: [df, -h, /tmp]}
  empty-sandbox-step: {cron: "@daily", jobs: {ping: {run: "curl -s $URL || true"}}}
  unexpanded-text-home: {<<: *job, env: {DEST: ~/backups}, run: cp app.db "$DEST"}
  unexpanded-text-variable: {<<: *job, env: {DEST: $HOME/backups}, run: cp app.db "$DEST"}
  unexpanded-text-argument: {<<: *job, command: [rsync, -a, data, ~/backups]}
  unexpanded-text-date: {<<: *job, command: [cp, app.db, "backups/$(date +%F).db"]}
  common-exit-code-grep: {<<: *job, run: grep new inbox.txt, empty_on_exit: 1}
  missing-path-moved: {<<: *job, here: moved, run: make}
  partial-period-weekly: {<<: *job, cron: "@weekly", needs: pipe-inline, run: make total}
