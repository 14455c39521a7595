import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { asRoot } from "./install-command.ts";

/** The kernel settings that disable user namespaces when they are 0, with a value that works. */
const SETTINGS = [
  ["kernel.unprivileged_userns_clone", "1"],
  ["user.max_user_namespaces", "15000"],
] as const;

const SYSCTL_FILE = "/etc/sysctl.d/60-nl.conf";
const PROFILE_FILE = "/etc/apparmor.d/nl-bwrap";

/**
 * The command that allows user namespaces, also after a reboot; empty if none applies. Where
 * AppArmor restricts them, only `bwrap` is exempted, and other programs stay restricted.
 */
export function userNamespaceFix(bwrapPath: string | null, sysctl = readSysctl): string {
  const commands: string[] = [];
  const disabled = SETTINGS.filter(([key]) => sysctl(key) === "0");
  if (disabled.length > 0) {
    const lines = disabled.map(([key, value]) => `${key}=${value}`);
    commands.push(writeCommand(SYSCTL_FILE, lines), asRoot(`sysctl -p ${SYSCTL_FILE}`));
  }
  if (bwrapPath !== null && sysctl("kernel.apparmor_restrict_unprivileged_userns") === "1") {
    const profile = `profile nl-bwrap "${bwrapPath}" flags=(unconfined) { userns, }`;
    commands.push(
      writeCommand(PROFILE_FILE, ["abi <abi/4.0>,", profile]),
      asRoot(`apparmor_parser -r ${PROFILE_FILE}`),
    );
  }
  return commands.join(" && ");
}

const writeCommand = (path: string, lines: readonly string[]): string =>
  `printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")} | ${asRoot(`tee ${path}`)}`;

/** Returns null if this kernel does not have the setting. */
function readSysctl(key: string): string | null {
  return tryReadFile(`/proc/sys/${key.replaceAll(".", "/")}`, "latin1")?.trim() ?? null;
}
