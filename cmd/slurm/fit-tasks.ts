import type { Client } from "../../engine/client/client.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { firstLack } from "../../engine/model/jobs/constraints.ts";
import { hereNeeds } from "../../engine/model/jobs/here.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { Size, TaskRequest } from "./task-request.ts";

const MEBIBYTE = 2 ** 20;
const PARTS = ["gpus", "memoryBytes", "cpus"] as const;

/** The sizes of the nodes that could run the job. Those that accept jobs now are preferred. */
export async function nodeSizes(client: Client, spec: JobSpec): Promise<readonly Size[]> {
  const [listed, caller] = await Promise.all([client.listNodes(), client.whoAmI()]);
  const principal = `user/${orFail(caller).user}`;
  const suited = orFail(listed).nodes.filter(
    ({ roles, labels, owner = principal }) =>
      owner === principal &&
      roles.includes("worker") &&
      firstLack(hereNeeds(spec, principal), labels, principal) === null,
  );
  const open = suited.filter(({ liveness, drain }) => liveness !== "lost" && drain === undefined);
  return (open.length > 0 ? open : suited).map(({ cpuMillis, memoryBytes, resources }) => ({
    cpus: Math.floor(cpuMillis / 1_000),
    memoryBytes: memoryBytes - (memoryBytes % MEBIBYTE),
    gpus: resources.find(({ name }) => name === "gpu")?.amount ?? 1,
  }));
}

/**
 * The total, or as much of it as the best node has: scripts from a large cluster often request more
 * tasks than they need. If not even one task fits, the job waits for a node that has the total.
 */
export function fitTasks({ oneTask, total }: TaskRequest, nodes: readonly Size[]): Size {
  const offers = nodes
    .filter((node) => PARTS.every((part) => node[part] >= oneTask[part]))
    .map((node) => ({
      cpus: Math.min(node.cpus, total.cpus),
      memoryBytes: Math.min(node.memoryBytes, total.memoryBytes),
      gpus: Math.min(node.gpus, total.gpus),
    }));
  const share = (offer: Size): number =>
    PARTS.reduce((product, part) => product * (total[part] ? offer[part] / total[part] : 1), 1);
  return offers.sort((a, b) => share(b) - share(a))[0] ?? total;
}

/** Empty if the job gets the total. */
export function reductionWarnings(total: Size, granted: Size): readonly string[] {
  const reduced = PARTS.filter((part) => granted[part] < total[part]).reverse();
  const describe = ({ cpus, memoryBytes, gpus }: Size): string => {
    const texts = {
      cpus: `${cpus} CPUs`,
      memoryBytes: `${memoryBytes / MEBIBYTE} MiB of memory`,
      gpus: `${gpus} GPUs`,
    };
    return reduced.map((part) => texts[part]).join(" and ");
  };
  if (reduced.length === 0) return [];
  return [`no node has the ${describe(total)} of all tasks, so the job gets ${describe(granted)}`];
}
