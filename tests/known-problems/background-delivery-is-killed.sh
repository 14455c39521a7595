#!/bin/bash
# Exim delivers in a detached process after `mail` has exited, and cron lets that finish.
. "$(dirname "$0")/lab.sh"; up
setup nl run --here -- sh -c 'setsid sh -c "sleep 2; touch delivered" </dev/null >/dev/null 2>&1 &'
await delivered 5
