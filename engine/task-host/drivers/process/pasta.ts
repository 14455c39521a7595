import { accessSync, constants, mkdirSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../../lib/result.ts";
import { AF, AT_FDCWD, CLONE, ERRNO, MS, O, PR, S_IF, SIG, SOCK_DGRAM } from "../launcher/linux.ts";
import { type Plan, STATUS_FD, type Value, type Variable } from "../launcher/plan.ts";
import { mapUser } from "../launcher/privileges.ts";
import { closeLauncherFiles, variablesOf } from "../launcher/processes.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { bridgeDns } from "./bridge-dns.ts";
import { entryEnvironment } from "./main-program.ts";
import { isRoot } from "./sandbox.ts";
import { findProgram, isInstalled } from "./system-path.ts";

const DEVICE = "/dev/net/tun";
const OPTIONS = [
  ...["--config-net", "--foreground", "--quiet", "--no-map-gw"],
  ...["-t", "none", "-u", "none", "-T", "none", "-U", "none"],
];

const PID_TEXT_BYTES = 16;
const MSG_DONTWAIT = 0x40;
const F_SETFD = 2;
const FD_CLOEXEC = 1;

/**
 * Cloud providers serve instance credentials on link-local addresses. This is the netlink request
 * of `ip rule add to 169.254.0.0/16 unreachable`. The rule takes precedence over all routes,
 * including the host's routes for exactly these addresses.
 */
const LINK_LOCAL_RULE = Uint8Array.of(
  // nlmsghdr: 36 bytes, RTM_NEWRULE, NLM_F_REQUEST | NLM_F_CREATE.
  ...[36, 0, 0, 0, 32, 0, 1, 4, 0, 0, 0, 0, 0, 0, 0, 0],
  // fib_rule_hdr: a prefix of 16 bits, FR_ACT_UNREACHABLE.
  ...[AF.INET, 16, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0],
  // An attribute: 8 bytes, FRA_DST.
  ...[8, 0, 1, 0, 169, 254, 0, 0],
);

/** Why this network is unavailable on this machine, or null if it is available. */
export const pastaError = ({ spec }: TaskLaunch): string | null =>
  spec.network === "bridge" ? bridgeError() : null;

export function bridgeError(): string | null {
  if (!isInstalled("pasta")) {
    return "--network bridge needs pasta on this machine: install passt (Debian: apt install passt), or use --driver docker";
  }
  return succeeds(() => accessSync(DEVICE, constants.R_OK | constants.W_OK))
    ? null
    : `--network bridge needs ${DEVICE}, which nl cannot open: use --driver docker`;
}

/**
 * A network namespace with outbound access through `pasta`, which proxies traffic over its own
 * sockets. No port is forwarded in and the gateway address does not map to the host, so the host's
 * loopback and other ports are not reachable through it.
 */
export function enterBridgeNetwork(plan: Plan, launch: TaskLaunch): void {
  mkdirSync(launch.directory, { recursive: true, mode: 0o700 });
  plan.logFile = join(launch.directory, "network.log");
  // pasta's pid file is a pipe: a write means that the network is ready, and EOF that it failed.
  const pidFile = join(launch.directory, "ready");
  plan.onFailure(`cannot create ${pidFile}`);
  plan.call("mknodat", AT_FDCWD, pidFile, S_IF.IFO | 0o600);
  const [held, ready] = [plan.open(pidFile, O.RDWR), plan.open(pidFile, O.RDONLY)];
  const startPasta = forkPasta(plan, launch, { pidFile, held });
  plan.close(held);
  // The sandbox creates another user namespace, which has no privileges over this network.
  plan.onFailure("cannot create the network namespace");
  plan.call("unshare", CLONE.NEWNET | (isRoot() ? 0 : CLONE.NEWUSER));
  if (!isRoot()) mapUser(plan, { uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0 });
  plan.onFailure("pasta did not set up the network");
  startPasta();
  plan.expect(1, "read", ready, new Uint8Array(1), 1);
  plan.close(ready);
  blockLinkLocal(plan);
}

/**
 * pasta stays in the host's network, and dies with the process that becomes the sandbox. Returns
 * the parent's steps that let it start.
 */
function forkPasta(
  plan: Plan,
  launch: TaskLaunch,
  { pidFile, held }: { readonly pidFile: string; readonly held: Variable },
): () => void {
  plan.onFailure("cannot start pasta");
  const parentPid = new Uint8Array(PID_TEXT_BYTES);
  plan.call("readlinkat", AT_FDCWD, "/proc/self", parentPid, PID_TEXT_BYTES - 1);
  const [readFd, writeFd] = plan.pipe();
  plan.fork(() => {
    plan.call("prctl", PR.SET_PDEATHSIG, SIG.KILL);
    plan.close(writeFd);
    plan.expect(1, "read", readFd, new Uint8Array(1), 1);
    closeLauncherFiles(plan);
    const target = isRoot() ? mountNamespace(plan, launch, parentPid) : [parentPid];
    plan.onFailure("cannot start pasta");
    const log = plan.open(plan.logFile, O.WRONLY | O.CREAT);
    // pasta closes all other descriptors when it starts.
    for (const [fd, file] of [held, log, log].entries()) plan.call("dup3", file, fd, 0);
    plan.call("fcntl", STATUS_FD, F_SETFD, FD_CLOEXEC);
    const argv = ["pasta", ...OPTIONS, ...bridgeDns().pastaOptions, "--pid", pidFile, ...target, 0];
    plan.call("execve", findProgram("pasta") ?? "", argv, variablesOf(entryEnvironment(launch)));
  });
  return () => {
    plan.call("write", writeFd, "\n", 1);
    plan.close(readFd, writeFd);
  };
}

/** pasta cannot inspect another root process, so it gets a private mount of the namespace. */
function mountNamespace(plan: Plan, { directory }: TaskLaunch, pid: Value): readonly string[] {
  const path = join(directory, "net");
  plan.onFailure("cannot pass the network namespace to pasta");
  plan.call("unshare", CLONE.NEWNS);
  plan.call("mount", 0, "/", 0, MS.REC | MS.SLAVE);
  plan.call("mknodat", AT_FDCWD, path, S_IF.REG | 0o600);
  plan.call("chdir", "/proc");
  plan.call("chdir", pid);
  plan.call("mount", "ns/net", path, 0, MS.BIND);
  plan.call("chdir", "/");
  return ["--netns-only", "--runas", "0", "--netns", path];
}

function blockLinkLocal(plan: Plan): void {
  plan.onFailure("cannot add the routing rule that blocks link-local addresses");
  const socket = plan.call("socket", AF.NETLINK, SOCK_DGRAM);
  plan.call("write", socket, LINK_LOCAL_RULE, LINK_LOCAL_RULE.length);
  // The kernel handles the request during the write, and replies only with an error.
  plan.expectError(ERRNO.EAGAIN, "recvfrom", socket, new Uint8Array(1), 1, MSG_DONTWAIT);
  plan.close(socket);
}
