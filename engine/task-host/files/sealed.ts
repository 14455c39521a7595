import { realpathSync, type Stats, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** Access to one of these gives root access, or control of every container on the machine. */
const DAEMON_SOCKETS = [
  ...["/run/docker.sock", "/var/run/docker.sock", "/run/containerd/containerd.sock"],
  "/run/podman/podman.sock",
];

/** `sealed` lists nl's own directories. */
export function sealedPaths(
  sealed: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const host = env["DOCKER_HOST"] ?? "";
  // Under cron the variable is not set, but a Docker context can still name the rootless socket.
  const runtime = env["XDG_RUNTIME_DIR"] || `/run/user/${process.getuid?.()}`;
  const own = ["docker.sock", "podman/podman.sock"];
  const named = host.startsWith("unix://") ? [host.slice("unix://".length)] : [];
  return [...sealed, ...DAEMON_SOCKETS, ...own.map((name) => join(runtime, name)), ...named];
}

/**
 * The sealed path that a mount of `source` would expose, or null. Compares file identities, not
 * names, so a link, a parent directory or another mount of the same directory cannot bypass the
 * check. `source` must be a real path.
 */
export function sealedWithin(source: string, sealed: readonly string[]): string | null {
  const above = new Set(chainOf(source));
  const [self = ""] = above;
  return sealed.find((path) => isVisible(path, self, above)) ?? null;
}

function isVisible(path: string, self: string, above: ReadonlySet<string>): boolean {
  const chain = chainOf(path);
  const [target] = chain;
  return target !== undefined && (chain.includes(self) || above.has(target));
}

/** The identities of a path and its ancestors. Empty if the path does not exist. */
function chainOf(path: string): readonly string[] {
  const chain: string[] = [];
  try {
    for (let at = realpathSync(path); ; at = dirname(at)) {
      chain.push(identityOf(statSync(at)));
      if (at === dirname(at)) return chain;
    }
  } catch {
    return chain;
  }
}

const identityOf = ({ dev, ino }: Stats): string => `${dev}:${ino}`;
