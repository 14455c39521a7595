import { accessSync, constants, mkdirSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../../lib/result.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { bridgeDns } from "./bridge-dns.ts";
import { isInstalled, isRoot } from "./sandbox.ts";

/** The argv prefix that puts a sandbox into the network that the job requests. */
export type NetworkEntry = {
  readonly argv: readonly string[];
  /** The file that receives its error messages. Empty if it uses stderr. */
  readonly logFile: string;
};

/**
 * A network namespace with outbound access through `pasta`, which proxies traffic over its own
 * sockets. No port is forwarded in and the gateway address does not map to the host, so the host's
 * loopback and other ports are not reachable through it.
 */
export function pastaNetwork({ directory }: TaskLaunch): NetworkEntry {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const pasta = [PASTA, ...bridgeDns().pastaOptions].join(" ");
  const attach = isRoot() ? attachAsRoot(pasta) : attachAsUser(pasta);
  const inside = ["/bin/sh", "-c", INSIDE, "nl", ...(isRoot() ? [] : WITHOUT_CAPABILITIES)];
  return {
    argv: [
      "/bin/sh",
      "-c",
      START_PASTA,
      "nl",
      directory,
      attach,
      "unshare",
      ...ownNetwork(),
      ...inside,
    ],
    logFile: join(directory, "network.log"),
  };
}

/** A non-root user can change routes only in a network owned by their own user namespace. */
const ownNetwork = (): readonly string[] => [
  "--net",
  ...(isRoot()
    ? []
    : ["--user", `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`]),
  ...(isRoot() ? [] : ["--keep-caps"]),
];

/** The sandbox creates its own user namespace, which has no privileges over this network. */
const WITHOUT_CAPABILITIES = ["setpriv", "--inh-caps=-all", "--ambient-caps=-all"];

/**
 * pasta runs next to the sandbox in the host network, because it closes the file descriptors of a
 * command that it starts. It dies with the process that becomes the sandbox.
 */
const START_PASTA = `
cd "$1" && mkfifo made ready || exit 1
setpriv --pdeathsig=KILL /bin/sh -c "$2" nl $$ 3>&- 4<&- 5<&- >network.log 2>&1 </dev/null &
shift 2; exec "$@"
`;

const PASTA = `pasta --config-net --foreground --quiet --pid "$PWD/ready" \\
  -t none -u none -T none -U none --no-map-gw`;

/** pasta's pid file is a pipe: a write means that the network is ready, and EOF that it failed. */
const attachAsUser = (pasta: string): string => `
read -r _ <made
setpriv --pdeathsig=KILL ${pasta} "$1"
: >ready
`;

/** pasta cannot inspect another root process, so it gets a private mount of the namespace. */
const attachAsRoot = (pasta: string): string => `
read -r _ <made; : >net
setpriv --pdeathsig=KILL unshare --mount /bin/sh -c 'mount --bind "$1" net &&
  exec ${pasta} --netns-only --runas 0 --netns "$PWD/net"' nl "/proc/$1/ns/net"
: >ready
`;

/**
 * Cloud providers serve instance credentials on link-local addresses. The rule takes precedence
 * over all routes, including the host's routes for exactly these addresses.
 */
const INSIDE = `
echo >made; read -r _ <ready || exit 1
ip rule add to 169.254.0.0/16 unreachable || exit 1
cd /; exec "$@"
`;

/** Why this network is unavailable on this machine, or null if it is available. */
export function pastaError({ spec }: TaskLaunch): string | null {
  if (spec.network !== "bridge") return null;
  const lacking = Object.entries(PACKAGES).find(([program]) => !isInstalled(program));
  if (lacking === undefined) {
    return succeeds(() => accessSync(DEVICE, constants.R_OK | constants.W_OK)) ? null : CLOSED;
  }
  const [program, name] = lacking;
  return `--network bridge needs ${program} on this machine: install ${name} (Debian: apt install ${name}), or use --driver docker`;
}

const PACKAGES = { pasta: "passt", ip: "iproute2" };
const DEVICE = "/dev/net/tun";
const CLOSED = `--network bridge needs ${DEVICE}, which nl cannot open: use --driver docker`;
