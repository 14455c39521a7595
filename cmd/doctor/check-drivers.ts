import { accessSync, constants, existsSync } from "node:fs";
import { join } from "node:path";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import {
  SOCKET_DENIED,
  socketAccessFix,
} from "../../engine/task-host/drivers/docker/access/socket-access.ts";
import { runsUnnamed } from "../../engine/task-host/drivers/driver-fallback.ts";
import { unitDirectory } from "../agent/service-unit.ts";
import { type Finding, failure, fine, warning } from "./finding.ts";
import { asRoot, installCommand } from "./install-command.ts";
import { userNamespaceFix } from "./user-namespace-fix.ts";

const LIMITS = ["memory", "cpu", "pids"] as const;

type Drivers = readonly DriverStatus[];

/**
 * Reports each driver, whether any of them works, and which limits it enforces. The limits are those
 * of the weakest of the `hosts`, because a task host has other cgroups than this process.
 */
export function findDrivers(probed: Drivers, hosts: readonly Drivers[] = []): readonly Finding[] {
  const drivers = probed.map((driver) => {
    const real = hosts.flat().filter(({ name, usable }) => usable && name === driver.name);
    return weakest(real) ?? driver;
  });
  const used = weakest(hosts.flatMap((host) => host.find(runsUnnamed) ?? []));
  const first = used ?? drivers.find(runsUnnamed);
  const findings = drivers.map((driver) => staleGroups(driver, hosts) ?? driverFinding(driver));
  const docker = findings.find(({ check }) => check === "docker");
  return [jobsFinding(first), ...findings, limitsFinding(first, docker?.fix ?? "")];
}

/** A task host keeps the groups that it started with, so Docker may work for this process only. */
function staleGroups({ name, usable }: DriverStatus, hosts: readonly Drivers[]): Finding | null {
  const denied = hosts.flat().find(({ detail }) => detail.startsWith(SOCKET_DENIED));
  return usable && denied?.name === name ? warning(name, denied.detail) : null;
}

const weakest = (drivers: Drivers): DriverStatus | undefined =>
  drivers.toSorted((a, b) => a.limits.length - b.limits.length)[0];

function jobsFinding(first: DriverStatus | undefined): Finding {
  if (first === undefined) {
    return failure(
      "jobs",
      "no task driver is available: jobs cannot run",
      installCommand("bubblewrap"),
    );
  }
  if (first.name !== "plain") return fine("jobs", `run in ${first.name}`);
  const how = "run as plain processes, without isolation";
  return warning("jobs", how, installCommand("bubblewrap"));
}

function driverFinding(status: DriverStatus): Finding {
  const { name, usable, detail, limits } = status;
  if (runsUnnamed(status))
    return fine(name, detail || `works, limits ${limits.join(", ") || "none"}`);
  return warning(name, detail, name === "docker" ? dockerFix(usable) : sandboxFix(name));
}

function dockerFix(answers: boolean): string {
  if (answers) return "docker pull alpine:latest";
  if (Bun.which("docker") === null) return installCommand("docker");
  // With a custom DOCKER_HOST, nl cannot know how to start Docker.
  if ((process.env["DOCKER_HOST"] ?? "") !== "") return "";
  const hasRootless = existsSync(join(unitDirectory("user", process.env), "docker.service"));
  if (hasRootless) return "systemctl --user start docker && docker context use rootless";
  return isForbidden("/var/run/docker.sock") ? socketAccessFix() : asRoot("systemctl start docker");
}

function isForbidden(path: string): boolean {
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    return false;
  } catch (cause) {
    return (cause as NodeJS.ErrnoException).code === "EACCES";
  }
}

const PROGRAM_OF = { bubblewrap: "bwrap", unshare: "unshare", plain: "setpriv" } as const;

function sandboxFix(name: keyof typeof PROGRAM_OF): string {
  const program = Bun.which(PROGRAM_OF[name]);
  if (program === null) return installCommand(name === "bubblewrap" ? "bubblewrap" : "util-linux");
  return userNamespaceFix(name === "bubblewrap" ? program : null);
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
