import type { DriverChoice } from "../../model/job-spec.ts";
import { SANDBOX_HINT } from "../../model/node/node-warnings.ts";
import type { DriverStatus } from "../../platform/task-host.ts";
import { allowedBy, NO_PLAIN, OTHER_CHOICE } from "./driver-ladder.ts";

/** The detail of a Docker daemon on another machine, or outside the container that nl runs in. */
export const UNSEEN_FILES = "the daemon cannot see nl's files, such as uploads and artifacts";

const PLAIN_EFFECT = "run as plain processes, without isolation";
const NO_CONSENT_EFFECT = "run only with --here or --driver plain";
const NO_DRIVER_EFFECT = "cannot run here";

/** An ordinary user can create cgroups only where their service manager delegates them. */
function unlimited(driver: DriverStatus["name"] | undefined, isRoot: boolean): string {
  if (driver === "docker") {
    return "memory and cpu are not limited, because the daemon has no cgroups: nl help docker";
  }
  return isRoot
    ? "memory and cpu are not limited, because nl cannot create cgroups here"
    : "memory and cpu are limited only if nl runs as root or systemd delegates cgroups to its user";
}

/**
 * A warning, with the reason, if jobs without an image do not run in the best driver that the
 * operator selected. Empty otherwise.
 */
export function driverFallback(
  drivers: readonly DriverStatus[],
  choice: DriverChoice,
  isRoot = process.getuid?.() === 0,
): string {
  const allowed = drivers.filter(({ name }) => allowedBy(choice).includes(name));
  if (allowed.length === 0) return "";
  const first = allowed.findIndex(runsUnnamed);
  const chosen = allowed[first]?.name;
  const why = [
    ...allowed
      .slice(0, first < 0 ? allowed.length : first)
      // The two process sandboxes isolate alike.
      .filter(({ name }) => chosen !== "bubblewrap" || name !== "unshare")
      .map(({ name, detail }) => `${name}: ${detail}`),
    ...(allowed[first]?.limits.includes("memory") === false
      ? [`${chosen}: ${unlimited(chosen, isRoot)}`]
      : []),
  ].join("; ");
  if (chosen === undefined || chosen === "plain") {
    const effect = effectWithoutSandbox(allowed, chosen === "plain");
    return why === "" ? effect : `${effect} (${why}): see nl doctor`;
  }
  return why === "" ? "" : `${SANDBOX_HINT} ${chosen} (${why})`;
}

/** What a warning of `driverFallback` means for jobs, without its reasons. */
export type Fallback =
  | { readonly kind: "sandbox"; readonly driver: string; readonly hasLimits: boolean }
  | { readonly kind: "none"; readonly effect: string };

/** Null for any other warning. A node's status has only the text. */
export function readFallback(warning: string): Fallback | null {
  const [effect = ""] = warning.split(" (");
  if ([PLAIN_EFFECT, NO_CONSENT_EFFECT, NO_DRIVER_EFFECT].some((one) => effect.endsWith(one)))
    return { kind: "none", effect };
  if (!effect.startsWith(SANDBOX_HINT)) return null;
  const driver = effect.slice(SANDBOX_HINT.length).trim();
  return { kind: "sandbox", driver, hasLimits: !warning.includes(`${driver}: memory and cpu are`) };
}

function effectWithoutSandbox(drivers: readonly DriverStatus[], hasPlain: boolean): string {
  const [jobs, effect] = hasPlain
    ? ["jobs", plainEffect(drivers)]
    : ["jobs without an image", NO_DRIVER_EFFECT];
  return `${drivers.some(runsOnlyWithoutFiles) ? "jobs with files" : jobs} ${effect}`;
}

/** How jobs run on a node that has only the plain driver for them. Continues "jobs". */
export const plainEffect = (drivers: readonly DriverStatus[]): string =>
  drivers.some(lacksConsent) ? NO_CONSENT_EFFECT : PLAIN_EFFECT;

const lacksConsent = ({ lacks }: DriverStatus): boolean => lacks?.includes("confinement") === true;

/** Whether the node rejects a job that leaves its driver open, but would run it with `plain`. */
export const needsConsent = (drivers: readonly DriverStatus[]): boolean =>
  drivers.some(lacksConsent) &&
  !drivers.some((one) => one.name === "docker" && (runsUnnamed(one) || runsOnlyWithoutFiles(one)));

/** A usable Docker driver with a detail runs images, but did not pass the probe job. */
export const runsUnnamed = ({ name, usable, detail }: DriverStatus): boolean =>
  usable && (name !== "docker" || detail === "");

export const runsOnlyWithoutFiles = ({ detail }: DriverStatus): boolean => detail === UNSEEN_FILES;

/** Whether a node has not probed the driver, because its settings exclude it. */
export const isExcluded = ({ detail }: DriverStatus): boolean =>
  detail.startsWith(OTHER_CHOICE) || detail === NO_PLAIN;
