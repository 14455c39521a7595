import { createHash } from "node:crypto";
import { readlinkSync, realpathSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { orNull } from "../../lib/result.ts";
import type { NodeLabels } from "../../model/jobs/constraints.ts";
import {
  BOOT_LABEL,
  machineIdLabels,
  nodeDirectory,
  SYSTEM_LABEL,
} from "../../model/node/machine-id.ts";
import { tryReadFile } from "../../storage/small-files/try-read-file.ts";
import { bootId } from "./boot-clock.ts";

type System = {
  /** Stays the same after a reboot. Empty if the system has none. */
  readonly installationId: string;
  readonly bootId: string;
};

/** Cloned machines share an installation id, and others may mount the directory, so it covers both. */
const INSTALLATION = "nl.machine-id/installation";

/**
 * The labels by which nodes recognize that they share a machine. None if /proc does not show the
 * namespaces.
 */
export function machineLabels(directory: string, system?: System): NodeLabels {
  const { DOCKER_HOST = "", DOCKER_CONTEXT = "" } = process.env;
  try {
    const { installationId, bootId } = system ?? ownSystem();
    const account = digest([`${process.getuid?.()}`, DOCKER_HOST, DOCKER_CONTEXT]);
    const access = { account, directory: realpathSync(directory) };
    const labels = {
      ...machineIdLabels(digest([machineText(bootId)]), access),
      ...systemLabels({ installationId, bootId }),
    };
    if (installationId === "") return labels;
    const installation = digest([installationId, account, `${statSync(directory).ino}`]);
    return { ...labels, [INSTALLATION]: installation };
  } catch {
    return {};
  }
}

/** What a shell on the machine has in common with its nodes. Throws if there is no boot id. */
export const systemLabels = ({ installationId, bootId } = ownSystem()): NodeLabels => ({
  [BOOT_LABEL]: digest([bootId]),
  ...(installationId !== "" && { [SYSTEM_LABEL]: digest([SYSTEM_LABEL, installationId]) }),
});

/**
 * Equal for the agents and task hosts that use one directory in one boot, in whatever namespace and
 * by whatever path. Absent if the system has no boot id.
 */
export function directoryInstance(directory: string): string | undefined {
  const instance = orNull(() => {
    const { dev, ino } = statSync(directory, { bigint: true });
    return digest([bootId(), `${dev}`, `${ino}`]);
  });
  return instance ?? undefined;
}

/** Equal for nodes whose equal GPU ids mean the same GPU. */
export const gpuMachineKey = (): string => digest([gpuMachineText()]).slice(0, 16);

/** What a personal worker adds to its labels, to prove that it is on this machine. */
export function machineProofs(): { readonly memory: string; readonly gpus: string } {
  return { memory: orNull(() => machineText(bootId())) ?? "", gpus: gpuMachineText() };
}

const machineText = (boot: string): string =>
  [boot, ...["pid", "net"].map((kind) => readlinkSync(`/proc/self/ns/${kind}`))].join("\0");

/** Cloned machines share a host name but not a boot id; for containers it is the reverse. */
const gpuMachineText = (): string =>
  `${hostname()} ${tryReadFile("/proc/sys/kernel/random/boot_id") ?? ""}`;

/** Whether the node last started on this machine, under this account, in an earlier boot. */
export function hasRebooted(node: { readonly labels: NodeLabels }, system?: System): boolean {
  const now = machineLabels(nodeDirectory(node), system);
  const isHere = INSTALLATION in now && now[INSTALLATION] === node.labels[INSTALLATION];
  return isHere && now[BOOT_LABEL] !== node.labels[BOOT_LABEL];
}

const ownSystem = (): System => ({
  installationId: tryReadFile("/etc/machine-id")?.match(/^[0-9a-f]{32}$/m)?.[0] ?? "",
  bootId: bootId(),
});

const digest = (parts: readonly string[]): string =>
  createHash("sha256").update(parts.join("\0")).digest("hex").slice(0, 32);
