import { chmodSync, lstatSync, mkdirSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { NOBODY_ID, type TaskLaunch } from "../task-driver.ts";
import { bridgeDns } from "./bridge-dns.ts";

/** Links into /usr on most systems, and real directories on others. */
const MERGED = ["/bin", "/sbin", "/lib", "/lib32", "/lib64"];

/** The target of each of these links, or null for a real directory. */
export function mergedDirectories(): readonly {
  readonly path: string;
  readonly link: string | null;
}[] {
  return MERGED.flatMap((path) => {
    const found = lstatSync(path, { throwIfNoEntry: false });
    if (found === undefined) return [];
    return [{ path, link: found.isSymbolicLink() ? readlinkSync(path) : null }];
  });
}

/** Writes `ownSystemFiles` to the task's directory, and returns their paths. */
export function writeSystemFiles(launch: TaskLaunch): readonly string[] {
  const directory = join(launch.directory, "etc");
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  return Object.entries(ownSystemFiles(launch)).map(([name, content]) => {
    const source = join(directory, name);
    writeFileSync(source, content);
    // The host's umask would make the file unreadable for the task.
    chmodSync(source, 0o644);
    return source;
  });
}

/**
 * The task's own files in /etc, which give its user a name and resolve hostnames. Without a
 * network, only `localhost` resolves.
 */
export function ownSystemFiles({ spec, uid, gid }: TaskLaunch): Readonly<Record<string, string>> {
  const hosts = spec.network === "host" ? readText("/etc/hosts") : LOCALHOST;
  const resolvers = {
    none: () => "",
    host: () => readText("/etc/resolv.conf"),
    bridge: () => bridgeDns().resolvConf,
  };
  const user = uid === NOBODY_ID ? "" : `job:x:${uid}:${gid}:job:/tmp:/bin/sh\n`;
  const group = gid === NOBODY_ID ? "" : `job:x:${gid}:\n`;
  return {
    hosts: `${hosts}127.0.0.1 job\n`,
    "resolv.conf": resolvers[spec.network](),
    "nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\nservices: files\n",
    passwd: `${user}nobody:x:${NOBODY_ID}:${NOBODY_ID}:nobody:/tmp:/bin/sh\n`,
    group: `${group}nogroup:x:${NOBODY_ID}:\n`,
  };
}

const LOCALHOST = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n";

/** A missing file is treated as empty. */
function readText(path: string): string {
  return tryReadFile(path)?.replace(/\n*$/, "\n") ?? "";
}
