import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { isGpuIndex } from "../../model/node/gpus.ts";
import { SYSTEM_PATH } from "../drivers/process/system-path.ts";
import type { TaskLaunch } from "../drivers/task-driver.ts";
import { assignedGpus, withHostGpus, withRenumberedGpus } from "./assigned-gpus.ts";

const CONTROL = "/dev/nvidiactl";
const UNIFIED_MEMORY = "/dev/nvidia-uvm";
const SHARED_DEVICES = [CONTROL, UNIFIED_MEMORY, "/dev/nvidia-uvm-tools"];
const DRIVER_DIRECTORY = "/proc/driver/nvidia/gpus";
const MODPROBE = ["nvidia-modprobe", "-u", "-c=0"] as const;
const MODPROBE_TIMEOUT_MILLIS = 30_000;

/**
 * Adds what a process needs to use its GPUs: the variables and, for a sandbox with its own /dev, the
 * device files. Without an NVIDIA driver there are no such files, and the ids are passed unchanged.
 */
export async function withGpuAccess(
  launch: TaskLaunch,
  { hasOwnDevices, root = "/" }: { readonly hasOwnDevices: boolean; readonly root?: string },
): Promise<Result<TaskLaunch, string>> {
  const ids = assignedGpus(launch.spec);
  if (ids.length === 0) return ok(launch);
  if (!hasOwnDevices || !existsSync(join(root, CONTROL))) {
    return ok({ ...launch, env: withHostGpus(launch.env, ids) });
  }
  if (!(await hasUnifiedMemory(root))) {
    // A job that only renders or monitors works without it.
    launch.onNote?.(
      `CUDA needs ${UNIFIED_MEMORY}, which this node lacks: run \`${MODPROBE.join(" ")}\` as root after each boot`,
    );
  }
  const cards = cardsOf(root);
  const devices = SHARED_DEVICES.filter((path) => existsSync(join(root, path)));
  for (const id of ids) {
    const card = isGpuIndex(id) ? cards[Number(id)] : cards.find(({ uuid }) => uuid === id);
    if (card === undefined) return err(`GPU ${id} has no device file: use --driver docker`);
    devices.push(card.device);
  }
  return ok({ ...launch, gpuDevices: devices, env: withRenumberedGpus(launch.env, ids) });
}

/**
 * After a boot, the first CUDA program creates this device with a set-uid helper, which cannot work
 * in a sandbox. Without the device, many programs silently use the CPU.
 */
async function hasUnifiedMemory(root: string): Promise<boolean> {
  const device = join(root, UNIFIED_MEMORY);
  if (existsSync(device)) return true;
  const [name, ...flags] = MODPROBE;
  const PATH = SYSTEM_PATH.split(":")
    .map((directory) => join(root, directory))
    .join(":");
  const program = Bun.which(name, { PATH });
  if (program === null) return false;
  const options = { env: { PATH }, stdout: "ignore", timeout: MODPROBE_TIMEOUT_MILLIS } as const;
  await Bun.spawn([program, ...flags], options).exited;
  return existsSync(device);
}

type Card = { readonly uuid: string; readonly device: string };

/** In PCI bus order, like the indexes of nvidia-smi. The number in a device's name can differ. */
function cardsOf(root: string): readonly Card[] {
  const directory = join(root, DRIVER_DIRECTORY);
  const cardAt = (bus: string): Card => {
    const text = readFileSync(join(directory, bus, "information"), "utf8");
    const minor = /^Device Minor:\s*(\d+)/m.exec(text)?.[1];
    return { uuid: /^GPU UUID:\s*(\S+)/m.exec(text)?.[1] ?? "", device: `/dev/nvidia${minor}` };
  };
  const cards = orNull(() => readdirSync(directory).sort().map(cardAt)) ?? [];
  return cards.filter(({ device }) => existsSync(join(root, device)));
}
