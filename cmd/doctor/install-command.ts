import { THIS_MACHINE } from "./machine.ts";

/** Package managers and their install commands. */
const MANAGERS = [
  ["apt-get", "apt-get install -y"],
  ["dnf", "dnf install -y"],
  ["apk", "apk add"],
  ["pacman", "pacman -S --noconfirm"],
  ["zypper", "zypper install -y"],
] as const;

/** Empty on a machine with none of these. Debian uses another name for Docker. */
export function installCommand(name: string, machine = THIS_MACHINE): string {
  const [manager, words] = MANAGERS.find(([program]) => machine.which(program) !== null) ?? [];
  if (words === undefined) return "";
  const known = name === "docker" && manager === "apt-get" ? "docker.io" : name;
  return asRoot(`${words} ${known}`, machine);
}

export const asRoot = (command: string, machine = THIS_MACHINE): string =>
  machine.isRoot ? command : `sudo ${command}`;
