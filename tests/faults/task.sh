# The program of every job in the workload. It records its life in the history (history.ts), and
# takes its orders from the variables that task-spec.ts sets. Waiting starts no process.

witness=${0%/*}

record() { printf '%s\n' "$1" >>"$witness/history"; }

record_file() {
  hash=$(sha256sum <"$3") || hash=missing
  hash=${hash%% *}
  record "{\"kind\":\"$1\",\"file\":\"$2\",\"hash\":\"$hash\"}"
}

finish() {
  record "{\"kind\":\"end\",\"task\":\"$task\",\"code\":$1,\"lines\":$lines,\
\"item\":\"$NL_ARRAY_ITEM\",\"hash\":\"$artifact\"}"
  exit "$1"
}

# A task that ignores SIGTERM runs for as long as nl lets it, which is the worst case.
trap '' TERM

task=$EPOCHREALTIME-$SRANDOM
lines=0
artifact=
read -r node <"$witness/../node/name"
[ "$REQUEST" != stdin ] || read -r REQUEST
unit=$REQUEST$STEP${NL_ARRAY_INDEX:+/$NL_ARRAY_INDEX}${TIMED:+@$NL_SCHEDULED_AT}
needs=$NEEDS${NEEDS:+${TIMED:+@$NL_SCHEDULED_AT}}
record "{\"kind\":\"start\",\"task\":\"$task\",\"job\":\"$NL_JOB_ID\",\"attempt\":$NL_ATTEMPT,\
\"fence\":$NL_FENCE,\"node\":\"$node\",\"request\":\"$REQUEST\",\"unit\":\"$unit\",\
\"repeats\":\"$REPEATS\",\"group\":\"$GROUP\",\"limit\":$LIMIT,\"after\":\"$AFTER\",\
\"needs\":\"$needs\",\"needsApproval\":$NEEDS_APPROVAL}"

for input in $INPUTS; do record_file received "${input%%=*}" "${input#*=}"; done

while [ "$lines" -lt "$BEATS" ] && { [ "$lines" = 0 ] || [ ! -e "$witness/$UNTIL" ]; }; do
  lines=$((lines + 1))
  echo "$task $lines"
  read -r -t 0.5 <>"$witness/silence"
  record "{\"kind\":\"beat\",\"task\":\"$task\"}"
done

if [ "$FILE_BYTES" -gt 0 ]; then
  head -c "$FILE_BYTES" /dev/urandom >file || finish 2
  record_file wrote "$unit" file
  artifact=$hash
fi

[ -z "$NL_ARRAY_ITEM" ] || echo "item $NL_ARRAY_ITEM"
[ "$NL_ATTEMPT" -gt "$FAILURES" ] || finish 1
finish 0
