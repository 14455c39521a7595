#!/bin/bash
# A frequent schedule needs a rarer one. With catch_up: none, the times of a drain must not start.
. "$(dirname "$0")/lab.sh"; up
cat >schedules.yaml <<'END'
schedules:
  load: {every: 60s, here: ., run: "true"}
  mail: {every: 10s, needs: [load], catch_up: none, here: ., run: echo $NL_SCHEDULED_AT >>sent}
END
setup nl apply -f schedules.yaml
sleep 35; setup nl drain n1; sleep 77; setup nl undrain n1; sleep 6
nl schedule history mail
[ "$(wc -l <sent)" -le 2 ]
