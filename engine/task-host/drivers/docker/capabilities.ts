import { SET_UID_RULES } from "../seccomp/seccomp-rules.ts";
import { dockerSeccompProfile } from "./seccomp.ts";

/** The limits that this daemon supports and the options that it accepts. See `probe.ts`. */
export type DaemonCapabilities = {
  /** The value of the `seccomp` option: a profile, or for Podman the path of a profile. */
  readonly seccomp: string;
  readonly seccompWithoutSetUid: string;
  readonly log: { readonly Type: string; readonly Config: Record<string, string> };
  readonly limits: readonly Limit[];
  /** Whether /tmp can have an owner and a limit of files. Files count as task memory in any case. */
  readonly hasTmpfsOptions: boolean;
  /** Whether a container's configuration has more than its image's, such as a working directory. */
  readonly addsDefaults: boolean;
  /** False if the daemon's own hard limit of open files is below the one that tasks would get. */
  readonly raisesOpenFiles: boolean;
  /**
   * A hosts file that defines localhost. Null if the daemon cannot see our files and makes its own.
   */
  readonly hostsFile: string | null;
  /** nl's own init. Null if containers cannot run it, and get the daemon's. */
  readonly initFile: string | null;
  /** Under `userns-remap`, the IDs on the node of a container's users and groups. */
  readonly remappedIds: IdMap | null;
  /** Whether SELinux confines containers, which then cannot use the node's files. */
  readonly hasSelinux: boolean;
  /** User 0 of a container is then nl's own account, and no other ID is an account of the node. */
  readonly isRootless: boolean;
  /** The daemon's own list, and the memory of process 1. Null leaves the list to the daemon. */
  readonly maskedPaths: readonly string[] | null;
};

/** A line of `uid_map` or `gid_map` (user_namespaces(7)). */
export type IdRange = { readonly inside: number; readonly outside: number; readonly count: number };

export type IdMap = { readonly uids: readonly IdRange[]; readonly gids: readonly IdRange[] };

export type Limit = "memory" | "cpu" | "pids";

/** Part of the daemon's description of itself. */
export type DaemonInfo = {
  readonly SecurityOptions?: readonly string[] | null;
  readonly CgroupDriver?: string;
};

const LOG_MEGABYTES = 32;
/** The size of one file of a container's log, from which interrupted output is resumed. */
export const LOG_BYTES = LOG_MEGABYTES * 1_000_000;
const LOG_SIZE = `${LOG_MEGABYTES}m`;

/** The capabilities of Docker Engine. */
export function dockerCapabilities(hostsFile: string | null): DaemonCapabilities {
  return {
    seccomp: dockerSeccompProfile(),
    seccompWithoutSetUid: dockerSeccompProfile(SET_UID_RULES),
    // The default log driver can turn 50 MB of short lines into 1.8 GB on the host.
    log: { Type: "local", Config: { "max-size": LOG_SIZE, "max-file": "2", compress: "false" } },
    limits: ["memory", "cpu", "pids"],
    hasTmpfsOptions: true,
    addsDefaults: false,
    raisesOpenFiles: true,
    hasSelinux: false,
    isRootless: false,
    maskedPaths: null,
    initFile: null,
    remappedIds: null,
    hostsFile,
  };
}

export const podmanCapabilities = (
  profileFiles: Pick<DaemonCapabilities, "seccomp" | "seccompWithoutSetUid">,
  hostsFile: string | null,
): DaemonCapabilities => ({
  ...dockerCapabilities(hostsFile),
  ...profileFiles,
  hasTmpfsOptions: false,
  addsDefaults: true,
  log: { Type: "k8s-file", Config: { "max-size": LOG_SIZE } },
});
