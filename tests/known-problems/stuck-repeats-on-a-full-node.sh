#!/bin/bash
# A frequent schedule on a node that stays full must begin the alert stuck at most once.
. "$(dirname "$0")/lab.sh"
printf '#!/bin/sh\n(cat; echo) >>%s/messages\n' "$PWD" >receiver; chmod +x receiver; touch messages
NL_SLOTS=1 NL_NOTIFY_COMMAND=$PWD/receiver up
cat >schedules.yaml <<'END'
schedules:
  long: {every: 10s, overlap: allow, here: ., run: sleep 25, notify: none}
  tick: {every: 10s, here: ., run: "true", notify: command}
END
setup nl apply -f schedules.yaml
sleep 110
count=$(grep -c '"firing"' messages)
echo "stuck began $count times"
[ "$count" -le 1 ]
