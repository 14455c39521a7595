import { err } from "../../../lib/result.ts";
import { sandboxRemedy } from "../../../model/jobs/needs-sandbox.ts";
import {
  LANDLOCK_VERSION_MIN,
  landlockVersion,
  RIGHTS,
  restrictPaths,
  SCOPE_VERSION,
} from "../launcher/landlock.ts";
import { MACHINE } from "../launcher/linux.ts";
import type { Plan } from "../launcher/plan.ts";
import { keepCapabilities, kernelHasFilters, setFilter } from "../launcher/privileges.ts";
import { confinedRules } from "../seccomp/confined-rules.ts";
import { seccompFilter } from "../seccomp/seccomp-filter.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { type Confinement, plainSandbox } from "./plain.ts";
import { systemRules } from "./readable-paths.ts";
import type { Sandbox } from "./sandbox.ts";

const CAVEAT = "guards against accidents, not against other users";

/**
 * A plain process that Landlock and seccomp confine to its own directories, for machines that deny
 * namespaces (ADR-0196). It uses nothing of a Landlock version above `versionMax`.
 */
export function landlockSandbox(
  mayBeRoot?: () => boolean,
  hostKey = "",
  versionMax = SCOPE_VERSION,
): Sandbox {
  const version = (): number => Math.min(landlockVersion(), versionMax);
  // The plain driver's sweep would remove directories that have its key.
  const confined = plainSandbox(mayBeRoot, `${hostKey}c`, confinementOf(version));
  return {
    ...confined,
    name: "landlock",
    get caveat() {
      return version() < SCOPE_VERSION ? `${CAVEAT}; a job can signal other processes` : CAVEAT;
    },
    enter(launch) {
      const error = kernelError(version()) ?? optionError(launch);
      return error === null ? confined.enter(withNodeNetwork(launch)) : err(error);
    },
    warm(launch) {
      const error = kernelError(version()) ?? optionError(launch);
      return error === null ? (confined.warm?.(withNodeNetwork(launch)) ?? null) : null;
    },
  };
}

function kernelError(version: number): string | null {
  if (version < LANDLOCK_VERSION_MIN) return "needs Linux 5.19 or later, with Landlock enabled";
  return kernelHasFilters() ? null : "needs a kernel with seccomp";
}

const optionError = ({ spec }: TaskLaunch): string | null =>
  spec.gpus === ""
    ? null
    : `gpus: a confined job has no GPU: use --here, or ${sandboxRemedy(spec)}`;

/** There is no other network, and every user of this driver may have it. */
const withNodeNetwork = (launch: TaskLaunch): TaskLaunch =>
  launch.spec.network === "bridge"
    ? { ...launch, spec: { ...launch.spec, network: "host" } }
    : launch;

function confinementOf(version: () => number): Confinement {
  const filters = new Map<boolean, Uint8Array>();
  const restrictCalls = (plan: Plan, { spec }: TaskLaunch): void => {
    const filter = filters.getOrInsertComputed(spec.network !== "none", (hasNetwork) =>
      seccompFilter(MACHINE, confinedRules(version(), hasNetwork)),
    );
    keepCapabilities(plan, []);
    setFilter(plan, filter);
  };
  return {
    variables({ env }, home) {
      // A sandbox's jobs name /tmp to get a large one.
      const { TMPDIR: named = "/tmp" } = env;
      // Git fails if it cannot read /etc/gitconfig, which may have credentials.
      return { GIT_CONFIG_NOSYSTEM: "1", ...env, TMPDIR: named === "/tmp" ? home : named };
    },
    restrictCalls,
    restrictPaths(plan, launch, { directories, hasTerminal }) {
      const own = directories.map((path) => ({ path, rights: RIGHTS.own }));
      const rules = [...systemRules(launch).rules, ...own];
      restrictPaths(plan, rules, { version: version(), hasTerminal });
    },
    forStarter: (launch) => ({ ...systemRules(launch), version: version() }),
  };
}
