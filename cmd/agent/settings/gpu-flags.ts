import { isGpuIndex, type NodeGpus } from "../../../engine/model/node/gpus.ts";
import { gpuMachineKey } from "../../../engine/task-host/lease/machine-labels.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { SettingValues } from "./settings.ts";

const UUID = /^(?:GPU|MIG)-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const GPUS_MAX = 128;
const DISCOVERY_TIMEOUT_MILLIS = 20_000;

/** The validated ids of `--gpu`. No two of them can name the same GPU. */
export function gpuFlag(args: SettingValues): readonly string[] {
  const ids = (args.gpu ?? []).flatMap((list) => list.split(","));
  const wrong = ids.find((id) => !isGpuIndex(id) && !UUID.test(id));
  if (wrong !== undefined) {
    const hint = "nvidia-smi -L lists both; for example --gpu 0 --gpu 1";
    throw new UsageError(`--gpu: "${wrong}" is not the index or full UUID of a GPU`, hint);
  }
  const repeated = ids.find((id, at) => ids.indexOf(id) !== at);
  if (repeated !== undefined) {
    throw new UsageError(`--gpu: ${repeated} is listed twice`, "list each GPU once");
  }
  if (ids.some(isGpuIndex) && !ids.every(isGpuIndex)) {
    throw new UsageError("--gpu: indexes and UUIDs cannot be mixed", "use one form for all GPUs");
  }
  if (ids.length > GPUS_MAX) throw new UsageError(`--gpu: at most ${GPUS_MAX} GPUs per node`);
  return ids;
}

/** The declared GPUs, or else those that nvidia-smi finds. */
export function nodeGpusOf(args: SettingValues, path = process.env["PATH"] ?? ""): NodeGpus {
  const declared = gpuFlag(args);
  return { ids: declared.length > 0 ? declared : discoverGpus(path), machine: gpuMachineKey() };
}

function discoverGpus(path: string): readonly string[] {
  const program = Bun.which("nvidia-smi", { PATH: path });
  if (program === null) return [];
  const { success, stdout } = Bun.spawnSync(
    [program, "--query-gpu=index", "--format=csv,noheader"],
    { stderr: "ignore", timeout: DISCOVERY_TIMEOUT_MILLIS, killSignal: "SIGKILL" },
  );
  const lines = success ? stdout.toString().split("\n") : [];
  return lines.map((line) => line.trim()).filter(isGpuIndex);
}
