#!/bin/bash
# Cron starts a line while twice as many others are sleeping as the machine has cores.
. "$(dirname "$0")/lab.sh"; up
for i in $(seq $((2 * $(nproc)))); do
  setup nl schedule add "s$i" --every 5s --here -- sh -c "touch s$i; sleep 600"
done
await "s$i" 40 || exit 2
setup nl schedule add beat --every 5s --here -- touch beat
await beat 25 || { nl explain beat; exit 1; }
