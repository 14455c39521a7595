import { err, ok, type Result } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { GPU_IDS_VARIABLE, isGpuIndex, type NodeGpus } from "../../model/node/gpus.ts";

type Variables = Readonly<Record<string, string>>;

/** The attempt's GPUs as the node names them. Empty if it has none, or the node lists none. */
export const assignedGpus = ({ gpus, env }: JobSpec): readonly string[] =>
  gpus === "" ? [] : (env[GPU_IDS_VARIABLE]?.split(",") ?? []);

/**
 * Checks the assignment against the node's GPUs, which may have changed since. A stored attempt
 * can lack an assignment, and then gets the first ones.
 */
export function withOwnGpus(spec: JobSpec, { ids }: NodeGpus): Result<JobSpec, string> {
  if (spec.gpus === "") return ok(spec);
  const assigned = assignedGpus(spec);
  const withdrawn = assigned.find((id) => !ids.includes(id));
  if (withdrawn !== undefined) return err(`this node no longer offers GPU ${withdrawn}`);
  if (assigned.length > 0 || ids.length === 0) return ok(spec);
  const count = spec.gpus === "all" ? ids.length : Number(spec.gpus);
  if (count > ids.length) return err(`this node offers only ${ids.length} of ${count} GPUs`);
  return ok({ ...spec, env: { ...spec.env, [GPU_IDS_VARIABLE]: ids.slice(0, count).join(",") } });
}

/**
 * The environment of a task that can open only its own GPUs. CUDA numbers those from 0, so the
 * node's ids would select the wrong ones or none. A value set by the job can only narrow the choice.
 */
export function withRenumberedGpus(env: Variables, ids: readonly string[]): Variables {
  if (ids.length === 0) return env;
  const renumbered = ids.map((_, index) => index).join(",");
  return { CUDA_VISIBLE_DEVICES: renumbered, ...env, [GPU_IDS_VARIABLE]: ids.join(",") };
}

/** The environment of a task that is kept to its GPUs only by this variable, so the job's is replaced. */
export function withHostGpus(env: Variables, ids: readonly string[]): Variables {
  if (ids.length === 0) return env;
  // The indexes are nvidia-smi's, but by default CUDA numbers the fastest GPU first.
  const order = ids.some(isGpuIndex) ? { CUDA_DEVICE_ORDER: "PCI_BUS_ID" } : {};
  const list = ids.join(",");
  return { ...env, ...order, CUDA_VISIBLE_DEVICES: list, [GPU_IDS_VARIABLE]: list };
}
