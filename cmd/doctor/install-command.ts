/** Package managers and their install commands. */
const MANAGERS = [
  ["apt-get", "apt-get install -y"],
  ["dnf", "dnf install -y"],
  ["apk", "apk add"],
  ["pacman", "pacman -S --noconfirm"],
  ["zypper", "zypper install -y"],
] as const;

/** The command that installs a package on this machine. Debian uses another name for Docker. */
export function installCommand(name: string): string {
  const [manager, words] = MANAGERS.find(([program]) => Bun.which(program) !== null) ?? MANAGERS[0];
  const known = name === "docker" && manager === "apt-get" ? "docker.io" : name;
  return asRoot(`${words} ${known}`);
}

export const asRoot = (command: string): string =>
  process.getuid?.() === 0 ? command : `sudo ${command}`;
