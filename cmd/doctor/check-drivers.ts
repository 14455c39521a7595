import { accessSync, constants } from "node:fs";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { type Finding, failure, fine, warning } from "./finding.ts";
import { asRoot, installCommand } from "./install-command.ts";

const LIMITS = ["memory", "cpu", "pids"] as const;

/** Reports each driver, whether any of them works, and which limits it enforces. */
export function findDrivers(drivers: readonly DriverStatus[]): readonly Finding[] {
  const first = drivers.find(runsUnnamed);
  return [jobsFinding(first), ...drivers.map(driverFinding), limitsFinding(first)];
}

/** A usable Docker with a `detail` lacks the default image for jobs that specify none. */
const runsUnnamed = ({ name, usable, detail }: DriverStatus): boolean =>
  usable && (name !== "docker" || detail === "");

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
  if (runsUnnamed(status)) return fine(name, detail || `works, limits ${limits.join(", ")}`);
  return warning(name, detail, name === "docker" ? dockerFix(usable) : sandboxFix(name));
}

function dockerFix(answers: boolean): string {
  if (answers) return "docker pull alpine:latest";
  if (Bun.which("docker") === null) return installCommand("docker");
  // With a custom DOCKER_HOST, nl cannot know how to start Docker.
  if ((process.env["DOCKER_HOST"] ?? "") !== "") return "";
  return isForbidden("/var/run/docker.sock")
    ? "sudo usermod -aG docker $USER      # then log in again, and restart nl"
    : asRoot("systemctl start docker");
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
  if (Bun.which(PROGRAM_OF[name]) === null) {
    return installCommand(name === "bubblewrap" ? "bubblewrap" : "util-linux");
  }
  const switches = [
    ["kernel.unprivileged_userns_clone", "0", "1"],
    ["kernel.apparmor_restrict_unprivileged_userns", "1", "0"],
    ["user.max_user_namespaces", "0", "15000"],
  ] as const;
  const off = switches.filter(([key, value]) => sysctl(key) === value);
  return off.length === 0
    ? ""
    : asRoot(`sysctl -w ${off.map(([key, , wanted]) => `${key}=${wanted}`).join(" ")}`);
}

/** Returns null if this kernel does not have the setting. */
function sysctl(key: string): string | null {
  return tryReadFile(`/proc/sys/${key.replaceAll(".", "/")}`, "latin1")?.trim() ?? null;
}

function limitsFinding(first: DriverStatus | undefined): Finding {
  const holding = first?.limits ?? [];
  const missing = LIMITS.filter((limit) => !holding.includes(limit));
  if (missing.length === 0) return fine("limits", `${LIMITS.join(", ")} limits are enforced`);
  const isRoot = process.getuid?.() === 0;
  const why = isRoot ? "nl cannot create cgroups on this machine" : "nl does not run as root";
  return warning(
    "limits",
    `${missing.join(", ")} limits are not enforced: ${why}, and Docker is not used`,
    dockerFix(false),
  );
}
