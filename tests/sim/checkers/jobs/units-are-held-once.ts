import type { AttemptId } from "../../../../engine/model/ids.ts";
import { type Checker, must, type TaskEvent } from "../../checker.ts";

const NAME = "units are held once";

/** In the whole cluster. */
export const DB_AMOUNT = 3;
/** On each node. */
export const LICENCE_AMOUNT = 1;

/** The first two nodes share their GPUs, like the nodes of `nl up`. */
export const machineOf = (nodeId: string): string => (nodeId === "n2" ? "n1" : nodeId);

/**
 * A task gets the GPUs and named units that its job requests, and no running task has any of them.
 * Checked against the variables that the tasks receive, not against the replicated state.
 */
export function unitsAreHeldOnce(): Checker {
  const holders = new Map<string, AttemptId>();
  return {
    name: NAME,
    onTaskStarted: (task) => {
      for (const unit of unitsOf(task)) {
        const other = holders.get(unit);
        must(other === undefined, NAME, () => `${task.attemptId} gets ${unit} of ${other}`);
        holders.set(unit, task.attemptId);
      }
    },
    onTaskEnded: (task) => {
      for (const unit of unitsOf(task)) holders.delete(unit);
    },
  };
}

function unitsOf({ attemptId, nodeId, spec }: TaskEvent): readonly string[] {
  const idsIn = (variable: string): readonly string[] => spec.env[variable]?.split(",") ?? [];
  const gpus = idsIn("NL_GPU_IDS");
  const hasGpus = spec.gpus === "all" ? gpus.length >= 2 : gpus.length === Number(spec.gpus);
  must(hasGpus, NAME, () => `${attemptId} gets the GPUs [${gpus}] for ${spec.gpus}`);
  const named = spec.reserve.flatMap((claim) => {
    const [name = "", count = "1"] = claim.split("=");
    const ids = idsIn(`NL_RESOURCE_${name.toUpperCase()}`);
    const [amount, scope] = name === "db" ? [DB_AMOUNT, "the cluster"] : [LICENCE_AMOUNT, nodeId];
    const isRight = ids.length === Number(count) && ids.every((id) => Number(id) < amount);
    must(isRight, NAME, () => `${attemptId} gets the units [${ids}] for ${claim}`);
    return ids.map((id) => `${name} ${id} in ${scope}`);
  });
  return [...gpus.map((id) => `GPU ${id} on ${machineOf(nodeId)}`), ...named];
}
