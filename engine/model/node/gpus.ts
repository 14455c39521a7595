/** The GPUs that a node offers to jobs. */
export type NodeGpus = {
  /** Indexes or UUIDs. Empty if none were declared or found. */
  readonly ids: readonly string[];
  /** Equal for nodes on the same machine, whose equal ids mean the same GPU. */
  readonly machine: string;
};

type Labels = Readonly<Record<string, string>>;

const IDS = "nl.gpus/ids";
export const GPU_MACHINE = "nl.gpus/machine";

export const NO_GPUS: NodeGpus = { ids: [], machine: "" };

/** The variable with the attempt's GPU ids. The task host reads the assignment from it. */
export const GPU_IDS_VARIABLE = "NL_GPU_IDS";

export const isGpuIndex = (id: string): boolean => /^(?:0|[1-9]\d{0,2})$/.test(id);

export const gpuLabels = ({ ids, machine }: NodeGpus): Labels => ({
  ...(ids.length === 0 ? {} : { [IDS]: ids.join(",") }),
  ...(machine === "" ? {} : { [GPU_MACHINE]: machine }),
});

export const gpusOfNode = (node: { readonly id: string; readonly labels: Labels }): NodeGpus => ({
  ids: node.labels[IDS]?.split(",") ?? [],
  machine: node.labels[GPU_MACHINE] ?? node.id,
});
