import { realpathSync, statSync } from "node:fs";
import { uptime } from "node:os";
import { basename } from "node:path";
import { orNull } from "../../../../lib/result.ts";
import { tryReadFile } from "../../../../storage/small-files/try-read-file.ts";

/** A process that runs `docker exec` or `docker run`, also of Compose. */
export type DockerClient = {
  readonly verb: "exec" | "run";
  /** Its arguments after the verb. */
  readonly words: readonly string[];
  /** The hosts and contexts that its flags and variables name. */
  readonly daemons: readonly string[];
  readonly startTicks: number;
  readonly uid: number;
  readonly gids: readonly number[];
};

/** The unit of the times in `/proc` (USER_HZ). */
const TICKS_PER_SECOND = 100;

export function dockerClient(pid: number): DockerClient | null {
  const argv = tryReadFile(`/proc/${pid}/cmdline`, "utf8")?.split("\0").slice(0, -1) ?? [];
  if (!["docker", "docker-compose"].includes(basename(argv[0] ?? ""))) return null;
  const verb = argv.find((word) => word === "exec" || word === "run");
  const status = tryReadFile(`/proc/${pid}/status`, "latin1") ?? "";
  const ids = (name: string): number[] =>
    new RegExp(`^${name}:(.*)$`, "m").exec(status)?.[1]?.match(/\d+/g)?.map(Number) ?? [];
  const [uid] = ids("Uid");
  const startTicks = startTicksOf(pid);
  if (verb === undefined || uid === undefined || startTicks === null) return null;
  const words = argv.slice(argv.indexOf(verb) + 1);
  const daemons = daemonsOf(pid, argv.slice(1, argv.indexOf(verb)));
  return { verb, words, daemons, startTicks, uid, gids: [...ids("Gid"), ...ids("Groups")] };
}

function daemonsOf(pid: number, flags: readonly string[]): readonly string[] {
  const variables = tryReadFile(`/proc/${pid}/environ`, "utf8") ?? "";
  return [
    ...flags.join(" ").matchAll(/(?:^| )(?:-[Hc]|--host|--context)[ =]?(\S+)/g),
    ...variables.matchAll(/(?:^|\0)DOCKER_(?:HOST|CONTEXT)=([^\0]+)/g),
  ].map(([, name = ""]) => name);
}

/** The node's daemon may run an equal command for somebody else. */
export function callsSocket({ daemons }: DockerClient, path: string): boolean {
  const context = process.env["DOCKER_CONTEXT"] || "default";
  // /var/run is usually a link to /run.
  const socketOf = (name: string) => orNull(() => realpathSync(name.replace(/^unix:\/\//, "")));
  return daemons.every((name) => name === context || socketOf(name) === realpathSync(path));
}

/** Since the boot. Null if there is no such process. */
export function startTicksOf(pid: number): number | null {
  const stat = tryReadFile(`/proc/${pid}/stat`, "latin1");
  return stat === null ? null : Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]);
}

export const startSeconds = ({ startTicks }: DockerClient): number =>
  Date.now() / 1000 - uptime() + startTicks / TICKS_PER_SECOND;

/** Any job can give a process the arguments of a client. nl must not lend it the node's access. */
export function mayUseSocket({ uid, gids }: DockerClient, path: string): boolean {
  const socket = statSync(path);
  return uid === 0 || uid === socket.uid || gids.includes(socket.gid);
}
