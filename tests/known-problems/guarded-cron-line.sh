#!/bin/bash
# Under cron, a line whose test is false does nothing, and sends no mail.
. "$(dirname "$0")/lab.sh"; up
echo "0 6 1-7 * * [ \"\$(date +\\%u)\" = $(date -d '+3 days' +%u) ] && echo report" >crontab
nl schedule import --here crontab >schedules.yaml || exit 2
setup nl apply -f schedules.yaml
nl schedule run "$(nl schedule ls -q)" --wait || exit 1
