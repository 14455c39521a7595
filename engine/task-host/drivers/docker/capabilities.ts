import { dockerSeccompProfile } from "./seccomp.ts";

/** What this daemon can limit, and how it wants to be asked: `probe.ts` finds out. */
export type DaemonCapabilities = {
  /** The value of its option `seccomp`: a profile, or for Podman the file that holds it. */
  readonly seccomp: string;
  readonly log: { readonly Type: string; readonly Config: Record<string, string> };
  readonly limits: readonly Limit[];
  /** It can limit the number of files in /tmp; those cost the task's own memory anyway. */
  readonly limitsFiles: boolean;
  /** Names localhost; null = this daemon cannot see our files, and makes its own. */
  readonly hostsFile: string | null;
};

export type Limit = "memory" | "cpu" | "pids";

const LOG_BYTES = "1m";

/** Those of Docker Engine. */
export function dockerCapabilities(hostsFile: string | null): DaemonCapabilities {
  return {
    seccomp: dockerSeccompProfile(),
    // The default log turned 50 MB of short lines into 1.8 GB on the host.
    log: { Type: "local", Config: { "max-size": LOG_BYTES, "max-file": "1", compress: "false" } },
    limits: ["memory", "cpu", "pids"],
    limitsFiles: true,
    hostsFile,
  };
}

export const podmanCapabilities = (
  seccompFile: string,
  hostsFile: string | null,
): DaemonCapabilities => ({
  ...dockerCapabilities(hostsFile),
  seccomp: seccompFile,
  limitsFiles: false,
  log: { Type: "k8s-file", Config: { "max-size": LOG_BYTES } },
});
