import { accessSync, constants } from "node:fs";
import { join } from "node:path";
import type { TaskLaunch } from "../task-driver.ts";
import { isInstalled, isRoot } from "./sandbox.ts";

/** What goes before a sandbox for it to be in the network that the job asks for. */
export type NetworkEntry = {
  readonly argv: readonly string[];
  /** What it has to say when it fails; empty = it says that on stderr. */
  readonly logFile: string;
};

/**
 * A network namespace with a way out by `pasta`, which speaks for it with sockets of its own. Nothing
 * is forwarded in, and the gateway's address does not stand for this machine: so neither its loopback
 * nor its other ports can be reached through it.
 */
export function pastaNetwork({ directory }: TaskLaunch): NetworkEntry {
  const attach = isRoot() ? ATTACH_AS_ROOT : ATTACH_AS_USER;
  const inside = ["/bin/sh", "-c", INSIDE, "nl", ...(isRoot() ? [] : WITHOUT_CAPABILITIES)];
  return {
    argv: ["/bin/sh", "-c", BESIDE, "nl", directory, attach, "unshare", ...ownNetwork(), ...inside],
    logFile: join(directory, "network.log"),
  };
}

/** Who is not root may change the routes only of what belongs to a user namespace of their own. */
const ownNetwork = (): readonly string[] => [
  "--net",
  ...(isRoot()
    ? []
    : ["--user", `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`]),
  ...(isRoot() ? [] : ["--keep-caps"]),
];

/** The sandbox makes a user namespace of its own, which has no power over this network. */
const WITHOUT_CAPABILITIES = ["setpriv", "--inh-caps=-all", "--ambient-caps=-all"];

/**
 * pasta stays in the machine's network, beside the sandbox: it would close the files of what it starts.
 * It ends with the process that becomes the sandbox.
 */
const BESIDE = `
cd "$1" && mkfifo made ready || exit 1
setpriv --pdeathsig=KILL /bin/sh -c "$2" nl $$ 3>&- 4<&- 5<&- >network.log 2>&1 </dev/null &
shift 2; exec "$@"
`;

const PASTA = `pasta --config-net --foreground --quiet --pid "$PWD/ready" \\
  -t none -u none -T none -U none --no-map-gw`;

/** It tells by its pid file, a pipe, that the network stands; the pipe's end tells that it failed. */
const ATTACH_AS_USER = `
read -r _ <made
setpriv --pdeathsig=KILL ${PASTA} "$1"
: >ready
`;

/** It may not look into another process of root's, so the namespace gets a name, for itself alone. */
const ATTACH_AS_ROOT = `
read -r _ <made; : >net
setpriv --pdeathsig=KILL unshare --mount /bin/sh -c 'mount --bind "$1" net &&
  exec ${PASTA} --netns-only --runas 0 --netns "$PWD/net"' nl "/proc/$1/ns/net"
: >ready
`;

/**
 * Link-local addresses are where clouds hand out a machine's credentials. The rule comes before all
 * routes, also before those that the machine has for just these addresses.
 */
const INSIDE = `
echo >made; read -r _ <ready || exit 1
ip rule add to 169.254.0.0/16 unreachable || exit 1
cd /; exec "$@"
`;

/** In one sentence, why there is no such network here; null = there is. */
export function pastaError({ spec }: TaskLaunch): string | null {
  if (spec.network !== "bridge") return null;
  const lacking = Object.entries(PACKAGES).find(([program]) => !isInstalled(program));
  if (lacking === undefined) return mayOpen(DEVICE) ? null : CLOSED;
  const [program, name] = lacking;
  return `--network bridge needs ${program} on this machine: install ${name} (Debian: apt install ${name}), or use --driver docker`;
}

const PACKAGES = { pasta: "passt", ip: "iproute2" };
const DEVICE = "/dev/net/tun";
const CLOSED = `--network bridge needs ${DEVICE}, which nl cannot open: use --driver docker`;

function mayOpen(path: string): boolean {
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
