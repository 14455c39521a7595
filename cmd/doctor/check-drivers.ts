import type { DriverStatus } from "../../engine/platform/task-host.ts";
import {
  isExcluded,
  plainEffect,
  runsOnlyWithoutFiles,
  runsUnnamed,
} from "../../engine/task-host/drivers/driver-fallback.ts";
import { dockerFix } from "./docker-fix.ts";
import { type Finding, failure, fine, warning } from "./finding.ts";
import { type Machine, THIS_MACHINE } from "./machine.ts";
import { sandboxFix } from "./sandbox-fix.ts";

const LIMITS = ["memory", "cpu", "pids"] as const;

const WITHOUT_INIT =
  "works, but cannot run nl's init, so a job's background processes are killed, and do not fail it (nl help jobs)";

const CONFINED = "run confined by Landlock, without a full sandbox (nl help confinement)";

type Drivers = readonly DriverStatus[];

/**
 * Reports each driver, whether any of them works, and which limits it enforces. The limits are those
 * of the weakest of the `hosts`, because a task host has other cgroups than this process.
 */
export function findDrivers(
  probed: Drivers,
  hosts: readonly Drivers[] = [],
  machine = THIS_MACHINE,
): readonly Finding[] {
  const drivers = probed.map((driver) => {
    const real = hosts.flat().filter(({ name, usable }) => usable && name === driver.name);
    return weakest(real) ?? driver;
  });
  const used = weakest(hosts.flatMap((host) => host.find(runsUnnamed) ?? []));
  const first = hosts.length > 0 ? used : drivers.find(runsUnnamed);
  const findings = drivers.map(
    (driver) => failedInHost(driver, hosts) ?? driverFinding(driver, drivers, machine),
  );
  const useDocker = findings.find(({ check }) => check === "docker")?.fix ?? "";
  // With a working sandbox, plain jobs are the operator's choice.
  const isolate = hasSandbox(drivers) ? "" : sandboxFix(machine) || useDocker;
  const jobs = jobsFinding(first, hosts.length > 0 ? hosts.flat() : drivers, isolate);
  return [jobs, ...findings, limitsFinding(first, useDocker)];
}

/** A task host keeps the groups and variables that it started with, so a driver may work only here. */
function failedInHost(own: DriverStatus, hosts: readonly Drivers[]): Finding | null {
  const failed = hosts
    .flat()
    .find((one) => one.name === own.name && !one.usable && !isExcluded(one));
  return own.usable && failed ? warning(own.name, failed.detail) : null;
}

const weakest = (drivers: Drivers): DriverStatus | undefined =>
  drivers.toSorted((a, b) => a.limits.length - b.limits.length)[0];

const isSandbox = ({ name }: DriverStatus): boolean => name === "unshare" || name === "bubblewrap";

export const hasSandbox = (drivers: Drivers): boolean =>
  drivers.some((driver) => driver.usable && isSandbox(driver));

function jobsFinding(first: DriverStatus | undefined, drivers: Drivers, fix: string): Finding {
  if (first?.name === "landlock") return warning("jobs", CONFINED, fix);
  if (first !== undefined && first.name !== "plain") return fine("jobs", `run in ${first.name}`);
  const how = first === undefined ? "cannot run" : plainEffect(drivers);
  if (drivers.some(runsOnlyWithoutFiles)) {
    return warning("jobs", `run in docker, but those with files ${how}`, fix);
  }
  if (first === undefined && drivers.some(({ usable }) => usable))
    return warning("jobs", "no driver has passed the test for jobs without an image", fix);
  return first === undefined
    ? failure("jobs", `no task driver is available: jobs ${how}`, fix)
    : warning("jobs", how, fix);
}

function driverFinding(status: DriverStatus, drivers: Drivers, machine: Machine): Finding {
  const { name, detail, limits } = status;
  if (runsUnnamed(status) && status.lacks?.includes("init")) return warning(name, WITHOUT_INIT);
  if (runsUnnamed(status))
    return fine(name, detail || `works, limits ${limits.join(", ") || "none"}`);
  if (name === "docker") return warning(name, detail, dockerFix(status, machine));
  if (name === "landlock" && hasSandbox(drivers)) return fine(name, `not needed (${detail})`);
  if (!isSandbox(status)) return warning(name, detail);
  if (hasSandbox(drivers)) return fine(name, `not needed, as the other sandbox works (${detail})`);
  // One fix serves both.
  return warning(name, detail, status === drivers.find(isSandbox) ? sandboxFix(machine) : "");
}

/** `useDocker` is what it takes to have Docker enforce them instead. */
function limitsFinding(used: DriverStatus | undefined, useDocker: string): Finding {
  const missing = LIMITS.filter((limit) => used?.limits.includes(limit) !== true);
  if (missing.length === 0) return fine("limits", `${LIMITS.join(", ")} limits are enforced`);
  const lack = `${missing.join(", ")} limits are not enforced`;
  if (used?.name === "docker") {
    const fix = "if it is rootless, have systemd delegate them: nl help docker";
    return warning("limits", `${lack}: the Docker daemon has no cgroups for them`, fix);
  }
  const isRoot = process.getuid?.() === 0;
  const why = isRoot
    ? "nl cannot create cgroups on this machine"
    : "nl does not run as root, systemd gives it no cgroups for them";
  return warning("limits", `${lack}: ${why}, and Docker is not used`, useDocker);
}
