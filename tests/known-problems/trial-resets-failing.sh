#!/bin/bash
# Every regular run fails, and a run with other parameter values succeeds between them.
# `failing: 2` must report that, as it does for the schedule without such runs.
. "$(dirname "$0")/lab.sh"; up
for name in mixed plain; do
  cat >$name.yaml <<END
schedules:
  $name:
    cron: 0 3 * * *
    parameters: [{ name: region, default: eu }]
    alert: { failing: 2 }
    jobs:
      load:
        run: test \$NL_PARAM_region = us
END
  setup nl apply -f $name.yaml
done
for _ in 1 2; do
  setup nl schedule run mixed --wait -p region=us
  for name in mixed plain; do nl schedule run $name --wait >/dev/null 2>&1; done
done
is_failing() { nl schedule ls -o wide | grep -q "^[^a-z]*$1 .*failing"; }
for _ in $(seq 30); do is_failing plain && break; sleep 1; done
setup is_failing plain
nl schedule ls -o wide
is_failing mixed
