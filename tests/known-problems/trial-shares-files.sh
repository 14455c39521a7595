#!/bin/bash
# A run with other parameter values writes into the directory of the regular runs.
# The next regular run must neither miss a row because of it, nor load its data.
. "$(dirname "$0")/lab.sh"; up; mkdir -p skips/{src,out} resumes/out
cat >schedules.yaml <<'END'
schedules:
  skips:
    cron: 0 3 * * *
    parameters: [{ name: region, default: eu }]
    defaults: { here: skips }
    jobs:
      fetch:
        artifacts: ['out/*']
        run: cp -n src/* out/
      load:
        after: fetch
        run: find $NL_INPUTS -type f -exec cat {} + >>$NL_PARAM_region
  resumes:
    cron: 0 3 * * *
    parameters: [{ name: region, default: eu }]
    defaults: { here: resumes }
    jobs:
      fetch:
        artifacts: ['out/*']
        resumes: true
        run: echo $NL_PARAM_region >out/$NL_PARAM_region
      load:
        after: fetch
        run: find $NL_INPUTS -type f -exec cat {} + >>$NL_PARAM_region
END
setup nl apply -f schedules.yaml
run() {
  echo "$1" >"skips/src/$1"; sleep 1
  for name in skips resumes; do setup nl schedule run $name --wait "${@:2}"; done
}
run 1; run 2 -p region=us; run 3
echo "rows: $(sort skips/eu | xargs); regions: $(sort resumes/eu | xargs)"
[ "$(sort skips/eu | xargs)" = "1 2 3" ] && [ "$(sort resumes/eu | xargs)" = "eu eu" ]
