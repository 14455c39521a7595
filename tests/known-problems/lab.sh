# Sourced by the scripts of this directory: an empty HOME, and one node that is stopped at the end.
lab=$(mktemp -d) && chmod 755 "$lab" && mkdir "$lab/home" "$lab/work" && cd "$lab/work" || exit 2
export HOME=$lab/home NL_DATA_DIR=$lab/cluster DOCKER_HOST=unix://$lab/no-docker
unset NL_ADDR NL_CONTEXT XDG_CONFIG_HOME XDG_DATA_HOME XDG_CACHE_HOME TMPDIR
trap 'nl down --now >/dev/null 2>&1; cd /; rm -rf "$lab"' EXIT

nl() { timeout 90 "${NL:?name the binary}" "$@"; }
setup() { "$@" >"$lab/setup.log" 2>&1 || { echo "cannot run $*: $(cat "$lab/setup.log")"; exit 2; }; }
up() { setup nl up --nodes 1 --port-base "${PORT_BASE:-23000}" --driver process; }
