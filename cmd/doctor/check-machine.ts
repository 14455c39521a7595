import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { describeSystemError } from "../cli/fs-failure.ts";
import { nearestExisting } from "../data-root/data-root.ts";
import { describePortHolder, findFreePorts, firstTaken } from "../data-root/ports.ts";
import { diskFinding } from "./check-disk.ts";
import { findSpace } from "./check-space.ts";
import { type Finding, failure, fine, warning } from "./finding.ts";
import { asRoot, installCommand } from "./install-command.ts";
import { THIS_MACHINE } from "./machine.ts";
import { isRestrictedByAppArmor } from "./sandbox-fix.ts";

/** Checks what nodes and commands need other than a driver. `root` is the data directory. */
export async function findMachine(root: string, hasCluster: boolean): Promise<readonly Finding[]> {
  return [
    gitFinding(),
    fine("starter", "lets the elements of an array reuse a sandbox"),
    directoryFinding(root),
    diskFinding(root),
    ...findSpace(root),
    clockFinding(),
    ...(hasCluster ? [] : [await portsFinding()]),
  ];
}

const TOOL_MILLIS = 5_000;
const TUN_DEVICE = "/dev/net/tun";
const WITHOUT_SANDBOX =
  "needs a process sandbox: `--network bridge` keeps a job from the node's ports in Docker only";

export function findNetwork(hasSandbox: boolean, machine = THIS_MACHINE): Finding {
  const effect = "`--network bridge` works in Docker only";
  if (!hasSandbox) return warning("pasta", WITHOUT_SANDBOX);
  if (isRestrictedByAppArmor(machine)) {
    return warning("pasta", `AppArmor restricts user namespaces: ${effect}`);
  }
  if (!machine.canOpen(TUN_DEVICE)) return warning("pasta", `cannot open ${TUN_DEVICE}: ${effect}`);
  if (machine.which("pasta") !== null)
    return fine("pasta", "provides an isolated network for sandboxed jobs");
  return warning("pasta", `not found: ${effect}`, installCommand("passt", machine));
}

function gitFinding(): Finding {
  const ran = orNull(() => Bun.spawnSync(["git", "config", "--list"], { timeout: TOOL_MILLIS }));
  if (ran?.success) return fine("git", "lets --upload detect tracked files");
  const effect = "--upload also leaves out tracked files that match an ignore rule";
  if (ran === null) return warning("git", `not found: ${effect}`, installCommand("git"));
  const cause = ran.stderr.toString().split("\n")[0] || `exit code ${ran.exitCode}`;
  return warning("git", `fails (${cause}): ${effect}`);
}

function tryWriting(parent: string): void {
  const directory = mkdtempSync(join(parent, ".nl-doctor-"));
  try {
    writeFileSync(join(directory, "file"), "test", { flush: true });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function directoryFinding(root: string): Finding {
  try {
    tryWriting(nearestExisting(root));
    return fine("data", root);
  } catch (cause) {
    return failure("data", `${root}: ${describeSystemError(cause)}`, "export NL_DATA_DIR=DIR");
  }
}

/**
 * Certificates and timeouts depend on the clock. Only systemd reports whether it is synchronised.
 */
function clockFinding(): Finding {
  const time = new Date().toISOString().slice(0, 19).replace("T", " ");
  const argv = ["timedatectl", "show", "--property=NTPSynchronized", "--value"];
  const output =
    Bun.which("timedatectl") === null ? "" : Bun.spawnSync(argv).stdout.toString().trim();
  if (output === "no") {
    const detail = `${time} UTC, not synchronised`;
    return warning("clock", detail, asRoot("timedatectl set-ntp true"));
  }
  return fine(
    "clock",
    `${time} UTC, ${output === "yes" ? "synchronised" : "synchronisation unknown"}`,
  );
}

const PORTS = { first: 7171, count: 3, step: 100 };

async function portsFinding(): Promise<Finding> {
  const { first, count, step } = PORTS;
  const taken = await firstTaken(first, count);
  if (taken === null) return fine("ports", `${first}-${first + count - 1} are free`);
  const free = await findFreePorts(first + step, count, step);
  const detail = `${taken} is used by ${describePortHolder(taken)}`;
  return free === null
    ? failure("ports", detail)
    : warning("ports", detail, `nl up --port-base ${free}`);
}
