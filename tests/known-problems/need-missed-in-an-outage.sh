#!/bin/bash
# A report needs a more frequent load. Its newest time must run after an outage.
. "$(dirname "$0")/lab.sh"; up
cat >schedules.yaml <<'END'
schedules:
  load: {every: 10s, here: ., run: "true"}
  report: {every: 60s, needs: [load], here: ., run: touch reported}
END
setup nl apply -f schedules.yaml
sleep 12; setup nl down; sleep 65; up
await reported 12 || { nl schedule history report; exit 1; }
