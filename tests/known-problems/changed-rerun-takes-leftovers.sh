#!/bin/bash
# A failed load is rerun into a scratch file. The next run must still load its row.
. "$(dirname "$0")/lab.sh"; up; mkdir out
cat >schedules.yaml <<'END'
schedules:
  rows:
    cron: 0 3 * * *
    jobs:
      fetch:
        here: .
        artifacts: ['out/*']
        resumes: true
        run: for f in $(cat wanted); do [ -e out/$f ] || echo $f >out/$f; done
      load:
        here: .
        after: fetch
        run: '[ ! -e broken ] && find $NL_INPUTS -type f -exec cat {} + >>${TARGET:-sink}'
END
setup nl apply -f schedules.yaml
run() { echo "$1" >>wanted; nl schedule run rows --wait >/dev/null 2>&1; }
run 1; touch broken; run 2; rm broken
setup nl rerun "$(nl ps rows --date last | awk '$2 == "load" { print $1 }')" -e TARGET=scratch --wait
run 3
echo "rows: $(sort sink | xargs)"
[ "$(sort sink | xargs)" = "1 2 3" ]
