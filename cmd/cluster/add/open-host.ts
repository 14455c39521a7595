import { dirname } from "node:path";
import { nlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { isOldHostDirectory } from "../../data-root/old-task-hosts.ts";
import type { HostProgress } from "./host-progress.ts";
import type { Replies } from "./messages.ts";
import { type Guard, remoteScript } from "./remote-script.ts";
import type { SshSession } from "./ssh-session.ts";

/** The first steps of `nl cluster add` and `nl cluster remove` on a host. */

type Opening = { readonly host: string; readonly progress: HostProgress };

export const HOSTS_MAX = 1_000;
export const PARALLEL_HOSTS = 8;

const CHUNK_BYTES = 2 ** 20;

export function requireSsh({ env }: Pick<World, "env">, alternative: string): void {
  if (Bun.which("ssh", { PATH: env["PATH"] ?? "" }) !== null) return;
  throw nlFailure("refused", "ssh is not installed", `install OpenSSH, or use ${alternative}`);
}

/** Logs in, which may prompt for a password, and returns what the host reports about itself. */
export function greetHost(
  session: SshSession,
  progress: HostProgress,
  guard: Guard | null = null,
): Promise<Replies["host"]> {
  return progress.whilePaused(async () => {
    await session.write(remoteScript(guard));
    return session.receive("host");
  });
}

/** The directories of a node's old task hosts. An agent of 1.6.0 shuts down those without jobs. */
export function oldHostDirectories(
  host: Replies["host"],
  nodeDirectory: string,
): readonly string[] {
  const paths = new Set(Buffer.from(host.taskHosts, "base64").toString().split("\n"));
  return [...paths].filter((path) => dirname(path) === nodeDirectory && isOldHostDirectory(path));
}

/** Has the host run these bytes, or its installed binary if there are none. Has no time limit. */
export async function sendBinary(
  session: SshSession,
  bytes: Uint8Array,
  { host, progress }: Opening,
): Promise<void> {
  let isOpen = await session.write(`${bytes.length}\n`);
  for (let at = 0; isOpen && at < bytes.length; at += CHUNK_BYTES) {
    progress.show(host, `copy ${Math.floor((100 * at) / bytes.length)} %`);
    isOpen = await session.write(bytes.subarray(at, at + CHUNK_BYTES));
  }
  await session.receive("copied");
  if (bytes.length > 0) progress.done(host, `copied ${Math.ceil(bytes.length / CHUNK_BYTES)} MiB`);
}
