import { existsSync } from "node:fs";

/** What decides how an account gets access to the socket of the system's Docker daemon. */
export type SocketUser = {
  readonly name: string;
  readonly uid: number;
  /** The account is in the group `docker`. */
  readonly isMember: boolean;
  /** This process has that group. It keeps the groups that it started with. */
  readonly hasGroup: boolean;
  /** The account's service manager outlives its logins, and passes its old groups on. */
  readonly lingers: boolean;
};

/** How the status of the driver starts if nl may not use the socket. */
export const SOCKET_DENIED = "permission denied on the Docker socket";

/** What to do about a Docker socket that denies access. */
export function socketAccessFix(user: SocketUser = ownSocketUser()): string {
  const { name, uid, isMember, hasGroup, lingers } = user;
  if (hasGroup) return "give the group docker access to the socket";
  const restart = lingers
    ? `reboot, or run sudo systemctl restart user@${uid} and restart nl`
    : "log in again and restart nl";
  return isMember
    ? `nl started before ${name} joined the group docker: ${restart}`
    : `run sudo usermod -aG docker ${name}, then ${restart}`;
}

function ownSocketUser(): SocketUser {
  const [name = ""] = idWords("-un");
  return {
    name: name || "$USER",
    uid: process.getuid?.() ?? 0,
    isMember: idWords("-Gn", name).includes("docker"),
    hasGroup: idWords("-Gn").includes("docker"),
    lingers: name !== "" && existsSync(`/var/lib/systemd/linger/${name}`),
  };
}

/** `id` also knows the accounts of a directory service. */
function idWords(...words: readonly string[]): readonly string[] {
  const id = Bun.which("id");
  if (id === null) return [];
  const { stdout } = Bun.spawnSync([id, ...words], { timeout: 2000 });
  return stdout.toString().trim().split(" ");
}
