import { existsSync } from "node:fs";
import { homedir, hostname } from "node:os";
import { join } from "node:path";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { runTool } from "../cli/process/run-tool.ts";
import { shellWord } from "../cli/program-name.ts";
import { EXIT_REJECTED } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";

/** A systemd instance: the system's, or that of one user. */
export type Manager = "system" | "user";

export type ServiceUnit = {
  readonly manager?: Manager;
  /** The agent as argv. */
  readonly command: readonly string[];
  /** Null = root. */
  readonly user: string | null;
  /** The id of `user`; null if the account does not exist yet. */
  readonly uid?: number | null;
  /** Maximum drain time on shutdown; null = no drain. */
  readonly drainMillis?: number | null;
  /** The file for the agent's output; null = the journal. */
  readonly log?: string | null;
  readonly hasSelinux?: boolean;
  readonly description?: string;
  /** The unit starts only if these exist. A system unit waits for their file systems. */
  readonly requiredPaths?: readonly string[];
};

/** Time for the agent to shut down after its drain. */
const STOP_SECONDS = 30;

const SYSTEM_DEPENDENCIES = `Wants=network-online.target
After=network-online.target docker.service
`;

export const machineName = (): string => tryReadFile("/etc/machine-id")?.trim() || hostname();

/** The unit of a personal worker. An account can have several, next to that of another node. */
export const workerUnitName = (machine: string, directory: string): string =>
  `nl-worker-${Bun.hash.crc32(machine + directory).toString(16)}.service`;

/** A user's manager does not see an XDG_CONFIG_HOME that only a shell's profile sets. */
export function unitDirectory(manager: Manager, env: World["env"]): string {
  if (manager === "system") return "/etc/systemd/system";
  const standard = join(env["HOME"] || homedir(), ".config/systemd/user");
  const named = env["XDG_CONFIG_HOME"] ? join(env["XDG_CONFIG_HOME"], "systemd/user") : standard;
  if (named === standard) return standard;
  const paths = runTool(["systemctl", "--user", "show", "--property=UnitPath"], env);
  const searched = paths.ok ? Buffer.from(paths.value, "latin1") : Buffer.alloc(0);
  return searched.includes(standard) && !searched.includes(named) ? standard : named;
}

/**
 * The one definition of a node's systemd unit, which lets the node restart and upgrade without
 * affecting its tasks. `scripts/nl.service`, from which the package's unit is made, is its output.
 */
export const serviceUnit = ({
  manager = "system",
  command,
  user,
  uid = null,
  drainMillis = null,
  log = null,
  hasSelinux = existsSync("/sys/fs/selinux/enforce"),
  description = "nl, a distributed job scheduler",
  requiredPaths = [],
}: ServiceUnit): string => `[Unit]
Description=${literal(description)}
${manager === "system" ? SYSTEM_DEPENDENCIES : hostCondition()}${pathConditions(requiredPaths, manager)}
[Service]
${user === null ? "" : `User=${user}\n`}${execStart(command, log, hasSelinux && manager === "system")}
ExecReload=/bin/kill -HUP $MAINPID
Restart=on-failure
# With this delay, systemd never stops retrying.
RestartSec=5
# A node that was removed from the cluster can never start.
RestartPreventExitStatus=${EXIT_REJECTED}
${drainMillis === null ? "" : stopTimeout(drainMillis)}# Tasks outlive the agent: a restart or an upgrade stops only the agent.
KillMode=process
# nl manages the cgroups below this one.
Delegate=yes
LimitNOFILE=65536

[Install]
WantedBy=${manager === "system" ? "multi-user" : "default"}.target
${uid === null || uid === 0 ? "" : `\n${userManager(uid)}`}`;

function pathConditions(paths: readonly string[], manager: Manager): string {
  const mounts =
    manager === "system" ? paths.map((path) => `RequiresMountsFor=${quoted(path)}\n`) : [];
  return [...paths.map((path) => `ConditionPathExists=${literal(path)}\n`), ...mounts].join("");
}

/** One match is enough, because DHCP may change the hostname, and a diskless boot the id. */
const hostCondition = (): string => `# Other machines may share this home directory.
ConditionHost=|${machineName()}
ConditionHost=|${hostname()}
`;

/**
 * SELinux confines the system's manager, which can neither run a program nor open a log in a home
 * directory. A shell that it starts is not confined. systemd also rejects quotes and backslashes in
 * the path of a program, and does not undo the doubling of a `$` there.
 */
function execStart(command: readonly string[], log: string | null, isConfined: boolean): string {
  const script = `exec "$@"${log === null ? "" : ` >>${shellWord(log)} 2>&1`}`;
  const needsShell = isConfined || /['"\\$]/.test(command[0] ?? "");
  const words = needsShell ? ["/bin/sh", "-c", script, "nl", ...command] : command;
  const output = log === null || needsShell ? "" : `\nStandardOutput=append:${literal(log)}`;
  return `ExecStart=${words.map(quoted).join(" ")}${output}`;
}

/**
 * An unprivileged task host gets its cgroups from the user's own service manager. Below the unit's
 * cgroup, running tasks would make a restart fail with 219/CGROUP before systemd 254.
 */
export const userManager = (
  uid: number | string,
): string => `# The user's service manager provides the cgroups that limit process jobs.
[Unit]
Wants=user@${uid}.service
After=user@${uid}.service

[Service]
ExecStartPre=-+loginctl enable-linger ${uid}
Environment=XDG_RUNTIME_DIR=/run/user/${uid}
`;

/** systemd kills a service that has not stopped by then; its default is 90 s. */
const stopTimeout = (drainMillis: number): string =>
  `TimeoutStopSec=${Math.ceil(drainMillis / 1_000) + STOP_SECONDS}\n`;

/** Quotes a word for a systemd command line, where a literal % or $ is doubled. */
export function quoted(word: string): string {
  const plain = word.replaceAll("%", "%%").replaceAll("$", "$$$$");
  if (/^[\w%$@:,./=+-]+$/.test(plain)) return plain;
  return `"${plain.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n")}"`;
}

/** A path in a setting that takes no quotes. */
const literal = (path: string): string => path.replaceAll("%", "%%");
