import { realpathSync, type Stats, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** Who can talk to one of these is root, or has every container of the machine. */
const DAEMON_SOCKETS = [
  ...["/run/docker.sock", "/var/run/docker.sock", "/run/containerd/containerd.sock"],
  "/run/podman/podman.sock",
];

/** `sealed`: directories of nl itself. */
export function sealedPaths(
  sealed: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const { XDG_RUNTIME_DIR: runtime = "", DOCKER_HOST: host = "" } = env;
  const own = runtime === "" ? [] : ["docker.sock", "podman/podman.sock"];
  const named = host.startsWith("unix://") ? [host.slice("unix://".length)] : [];
  return [...sealed, ...DAEMON_SOCKETS, ...own.map((name) => join(runtime, name)), ...named];
}

/**
 * The sealed path that a mount of `source` would show, or null. Compared by what the paths are, not by
 * their names: a link, a parent directory or another mount of the same directory is no way around. `source`
 * is a real path.
 */
export function sealedWithin(source: string, sealed: readonly string[]): string | null {
  const above = new Set(chainOf(source));
  const [self = ""] = above;
  return sealed.find((path) => isShown(path, self, above)) ?? null;
}

function isShown(path: string, self: string, above: ReadonlySet<string>): boolean {
  const chain = chainOf(path);
  const [target] = chain;
  return target !== undefined && (chain.includes(self) || above.has(target));
}

/** What a path is, and each directory above it; empty when it is not there. */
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
