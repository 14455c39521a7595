import { SET_UID_RULES } from "../seccomp/seccomp-rules.ts";
import { dockerSeccompProfile } from "./seccomp.ts";

/** The limits that this daemon supports and the options that it accepts. See `probe.ts`. */
export type DaemonCapabilities = {
  /** The value of the `seccomp` option: a profile, or for Podman the path of a profile. */
  readonly seccomp: string;
  readonly seccompWithoutSetUid: string;
  readonly log: { readonly Type: string; readonly Config: Record<string, string> };
  readonly limits: readonly Limit[];
  /** Whether it can limit the number of files in /tmp. They count as task memory in any case. */
  readonly limitsFiles: boolean;
  /**
   * A hosts file that defines localhost. Null if the daemon cannot see our files and makes its own.
   */
  readonly hostsFile: string | null;
};

export type Limit = "memory" | "cpu" | "pids";

const LOG_BYTES = "1m";

/** The capabilities of Docker Engine. */
export function dockerCapabilities(hostsFile: string | null): DaemonCapabilities {
  return {
    seccomp: dockerSeccompProfile(),
    seccompWithoutSetUid: dockerSeccompProfile(SET_UID_RULES),
    // The default log driver can turn 50 MB of short lines into 1.8 GB on the host.
    log: { Type: "local", Config: { "max-size": LOG_BYTES, "max-file": "1", compress: "false" } },
    limits: ["memory", "cpu", "pids"],
    limitsFiles: true,
    hostsFile,
  };
}

export const podmanCapabilities = (
  profileFiles: Pick<DaemonCapabilities, "seccomp" | "seccompWithoutSetUid">,
  hostsFile: string | null,
): DaemonCapabilities => ({
  ...dockerCapabilities(hostsFile),
  ...profileFiles,
  limitsFiles: false,
  log: { Type: "k8s-file", Config: { "max-size": LOG_BYTES } },
});
