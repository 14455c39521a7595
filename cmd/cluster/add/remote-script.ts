import { MESSAGE_PREFIX } from "./messages.ts";

/**
 * What `sh` on the host reads first. It reports the host, reads the size of the binary (0 to use
 * the installed one) and the binary, and runs that. The braces make the shell parse all of it
 * before it replies, so it cannot take later input for commands.
 */
export const REMOTE_SCRIPT = `{
  set -eu
  if [ "$(id -u)" = 0 ]; then lib=/usr/local/lib/nl; else lib=$HOME/.local/lib/nl; fi
  sum=$(sha256sum 2>/dev/null <"$lib/nl") || sum=
  printf '\\n${MESSAGE_PREFIX}{"kind":"host","system":"%s","loaders":"%s","connection":"%s","sha256":"%s"}\\n' \\
    "$(uname -sm)" "$(echo /lib*/ld-*.so.*)" "\${SSH_CONNECTION:-}" "\${sum%% *}"
  read -r size
  run() { echo '${MESSAGE_PREFIX}{"kind":"copied"}'; "$1" install-node "$lib/nl"; exit; }
  [ "$size" != 0 ] || run "$lib/nl"
  mkdir -p "$lib"
  find "$lib" -name 'nl.new.*' -mmin +60 -exec rm -f {} + || true
  new=$(mktemp "$lib/nl.new.XXXXXX")
  trap 'rm -f "$new"' EXIT
  trap 'exit 1' HUP PIPE TERM
  chmod 755 "$new"
  if [ ! -x "$new" ]; then
    echo "error: programs cannot run from $lib, which is mounted with noexec" >&2
    echo "hint: log in as another user, or make that path a link to another file system" >&2
    exit 1
  fi
  head -c "$size" >"$new"
  [ "$(wc -c <"$new")" -eq "$size" ]
  run "$new"
}
`;
