import { shellWord } from "../../cli/program-name.ts";
import { INSTALLATION_FILE } from "./installation.ts";
import { MESSAGE_PREFIX, type Requests } from "./messages.ts";

/** The node that the shell restores, and how. */
export type Guard = Requests["start"] & { readonly directory: string };

/** After the end of its input, the incoming binary has this long to finish what it is doing. */
const GRACE_SECONDS = 100;

/**
 * What `sh` on the host reads first. It reports the host, reads the size of the binary (0 to use
 * the installed one) and the binary, and runs that. The braces make the shell parse all of it
 * before it replies, so it cannot take later input for commands.
 */
export const remoteScript = (guard: Guard | null): string => `{
  set -eu
  if [ "$(id -u)" = 0 ]; then lib=/usr/local/lib/nl; else lib=$HOME/.local/lib/nl; fi
  sum=$(sha256sum 2>/dev/null <"$lib/nl") || sum=
  hosts=$(cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' '\\n' | grep -aE '^/.*/tasks(-[0-9]+)?$' | base64 | tr -d '\\n')
  printf '\\n${MESSAGE_PREFIX}{"kind":"host","system":"%s","loaders":"%s","connection":"%s","sha256":"%s","taskHosts":"%s"}\\n' \\
    "$(uname -sm)" "$(echo /lib*/ld-*.so.*)" "\${SSH_CONNECTION:-}" "\${sum%% *}" "$hosts"
  read -r size
  serve() { ${guard === null ? '"$1" install-node "$lib/nl"' : guardedSession(guard)}; }
  run() { echo '${MESSAGE_PREFIX}{"kind":"copied"}'; serve "$1"; exit; }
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

/**
 * Runs the incoming binary `$1`, which may be old, crash or hang, so the shell does not rely on it.
 * It saves the node's binary and settings, and watches the requests. If a change is not kept, it puts
 * both back, has that binary start the node with requests that every release knows, and exits with 0.
 */
function guardedSession({ directory, servers }: Guard): string {
  const requests = [
    { kind: "inspect", flags: { dir: directory } },
    { kind: "start", servers },
  ];
  return `
    dir=${shellWord(directory)}
    mkdir -p "$lib"
    find "$lib" -name 'nl.old.*' -prune -mtime +1 -exec rm -rf {} + || true
    old=$(mktemp -d "$lib/nl.old.XXXXXX")
    trap 'rm -rf "$old" "\${new:-}"' EXIT
    trap : HUP PIPE
    agent=/proc/$(sed -n 's/.*"pid":\\([0-9]*\\).*/\\1/p' "$dir/agent.json" 2>/dev/null) || true
    working=$lib/nl
    # The binary that an unfinished change has saved is the last that is known to work.
    for file in "$lib"/nl.previous.*; do
      case $file in *.partial) ;; *) [ ! -f "$file" ] || working=$file ;; esac
    done
    if [ "$(tr '\\0' '\\n' 2>/dev/null <"$agent/cmdline" | sed -n 2p)" = agent ] && ! [ "$agent/exe" -ef "$lib/nl" ]
    then cp "$agent/exe" "$old/nl"
    elif [ -f "$working" ]; then ln "$working" "$old/nl" 2>/dev/null || cp "$working" "$old/nl"
    fi
    [ ! -f "$dir/${INSTALLATION_FILE}" ] || cp -p "$dir/${INSTALLATION_FILE}" "$old/settings"
    mkfifo "$old/requests"
    exec 3<&0
    {
      set +e
      while IFS= read -r line; do
        case $line in
          '{"kind":"replace"'* | '{"kind":"start"'*) : >"$old/changed" ;;
          '{"kind":"keep"'*) rm -f "$old/changed" ;;
        esac
        printf '%s\\n' "$line"
      done >"$old/requests"
      left=${GRACE_SECONDS}
      while [ $((left -= 1)) -gt 0 ] && [ -d "$old" ]; do sleep 1; done
      kill -KILL "$(cat "$old/pid")"
    } <&3 >/dev/null 2>&1 &
    relay=$! code=0
    sh -c 'echo $$ >"$0/pid"; exec "$@"' "$old" "$1" install-node "$lib/nl" <"$old/requests" 3<&- || code=$?
    set +e
    kill "$relay" 2>/dev/null
    [ "$code" -le 128 ] || echo "error: the new binary was killed by signal $((code - 128))" >&2
    [ -f "$old/changed" ] && [ -f "$old/nl" ] || exit "$code"
    [ "$old/nl" -ef "$lib/nl" ] || mv -f "$old/nl" "$lib/nl" || exit
    [ ! -f "$old/settings" ] || { cp -p "$old/settings" "$dir/added.new" && mv -f "$dir/added.new" "$dir/${INSTALLATION_FILE}"; } || exit
    printf '%s\\n' ${requests.map((request) => shellWord(JSON.stringify(request))).join(" ")} |
      "$lib/nl" install-node "$lib/nl" >/dev/null 3<&-`;
}
