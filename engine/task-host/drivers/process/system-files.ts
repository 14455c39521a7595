import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { NOBODY_ID, type TaskLaunch } from "../task-driver.ts";
import { bridgeDns } from "./bridge-dns.ts";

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
  return tryReadFile(path)?.replace(/(?<!\n)\n*$/, "\n") ?? "";
}
