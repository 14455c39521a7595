# Prints what a program can observe, as NAME=VALUE lines. With an argument, it then waits for
# SIGTERM, and takes that many seconds to save its work.

env | grep -E '^[A-Za-z][A-Za-z0-9_]*='
echo "user=$(id -u):$(id -g)"
echo "umask=$(umask)"
echo "ignored signals=$(grep -E '^Sig(Blk|Ign)' /proc/self/status | xargs)"
echo "terminal=$(for fd in 0 2; do [ ! -t $fd ] || echo $fd; done)"
echo "file modes=$(stat -c %n:%A files/* | xargs)"
echo "file owner=$(for file in files/*; do [ -O "$file" ] || echo other; done | xargs)"

# The files were dated 2001 and 2002 before they were uploaded.
age() { stat -c %Y "$@" | awk '{ print ($1 > 1500000000 ? "recent" : $1) }' | xargs; }
echo "file times=$(age files/private files/program)"
echo "directory times=$(age files/directory files/link)"

writable() { file=$(mktemp -p "$1" 2>/dev/null) && rm "$file" && echo yes || echo no; }
echo "writable directory=$(writable .)"
echo "writable home=$(writable "$HOME")"
echo "writable TMPDIR=$(writable "${TMPDIR:-/tmp}")"
space() { echo "$1=$(writable "$1") $(stat -f -c '%b*%S' "$1" 2>/dev/null)"; }
echo "$(space /tmp) $([ -z "$(ls /tmp)" ] && echo empty || echo shared)"
space /var/tmp
space /dev/shm

[ $# = 1 ] || exit 0
trap 'echo SIGTERM=received; sleep "$1"; echo grace period=used; exit' TERM
echo ready
while :; do sleep 1; done
