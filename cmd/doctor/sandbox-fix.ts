import { asRoot, installCommand } from "./install-command.ts";
import { isContainer, type Machine } from "./machine.ts";

/** The kernel settings that disable user namespaces when they are 0, with a value that works. */
const SETTINGS = [
  ["kernel.unprivileged_userns_clone", "1"],
  ["user.max_user_namespaces", "15000"],
] as const;

const SYSCTL_FILE = "/etc/sysctl.d/60-nl.conf";
const PROFILE_FILE = "/etc/apparmor.d/nl-bwrap";
/** Ubuntu's own exemption, from 25.04 on. A second profile for the same program would conflict. */
const UBUNTU_PROFILE_FILE = "/etc/apparmor.d/bwrap-userns-restrict";

/** What gives this machine a process sandbox, also after a reboot; empty if nothing is known to. */
export function sandboxFix(machine: Machine): string {
  if (isContainer(machine)) return machine.exists("/.dockerenv") ? containerFix(machine) : "";
  // Root needs no user namespace.
  if (machine.isRoot) return "";
  return [...sysctlCommands(machine), ...appArmorCommands(machine)].join(" && ");
}

function containerFix({ isRoot }: Machine): string {
  const options = [
    ...["seccomp", "apparmor", "systempaths"].map((name) => `--security-opt ${name}=unconfined`),
    ...(isRoot ? ["--cap-add SYS_ADMIN", "--cap-add NET_ADMIN", "--cap-add SYS_PTRACE"] : []),
  ];
  return `start this container with less isolation of its own: ${options.join(" ")}`;
}

function sysctlCommands(machine: Machine): readonly string[] {
  const disabled = SETTINGS.filter(([key]) => machine.sysctl(key) === "0");
  if (disabled.length === 0) return [];
  const lines = disabled.map(([key, value]) => `${key}=${value}`);
  return [writeCommand(SYSCTL_FILE, lines, machine), asRoot(`sysctl -p ${SYSCTL_FILE}`, machine)];
}

/** Only `bwrap` is exempted, and other programs stay restricted. */
function appArmorCommands(machine: Machine): readonly string[] {
  if (!isRestrictedByAppArmor(machine)) return [];
  const bwrap = machine.which("bwrap");
  const install = bwrap === null ? [installCommand("bubblewrap", machine)].filter(Boolean) : [];
  if (machine.exists(UBUNTU_PROFILE_FILE)) return install;
  const profile = `profile nl-bwrap "${bwrap ?? "/usr/bin/bwrap"}" flags=(unconfined) { userns, }`;
  return [
    ...install,
    writeCommand(PROFILE_FILE, ["abi <abi/4.0>,", profile], machine),
    asRoot(`apparmor_parser -r ${PROFILE_FILE}`, machine),
  ];
}

export const isRestrictedByAppArmor = ({ isRoot, sysctl }: Machine): boolean =>
  !isRoot && sysctl("kernel.apparmor_restrict_unprivileged_userns") === "1";

const writeCommand = (path: string, lines: readonly string[], machine: Machine): string =>
  `printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")} | ${asRoot(`tee ${path}`, machine)}`;
