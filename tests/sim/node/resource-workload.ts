import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { labelsOfNode, type NodeLabels } from "../../../engine/model/jobs/constraints.ts";
import { NO_PERMISSIONS } from "../../../engine/model/node/permissions.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { DB_AMOUNT, LICENCE_AMOUNT, machineOf } from "../checkers/jobs/units-are-held-once.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { OUTLASTING_MILLIS } from "./related-jobs.ts";
import { scriptCommand } from "./sim-task.ts";

const JOB_COUNT = 8;

/** A node returns from every other restart with fewer GPUs. */
export function gpuLabelsOf(nodeId: string, life: number): NodeLabels {
  const ids = life % 2 === 0 ? ["1", "2"] : ["0", "1", "2"];
  const offeredGpus = { ids, machine: machineOf(nodeId) };
  return labelsOfNode({ ...NO_PERMISSIONS, gpus: true, offeredGpus });
}

const setResource = (name: string, node: string, amount: number): CommandBody => ({
  kind: "set-resource",
  name,
  changes: [{ node, amount }],
  replace: true,
});

export const SET_RESOURCES = [
  setResource("db", "", DB_AMOUNT),
  setResource("licence", "*", LICENCE_AMOUNT),
];

/** Jobs that contend for GPUs and named units. Some outlive a lease, or ignore TERM. */
export const claimingSpecs = (random: SimRandom): readonly JobSpec[] =>
  Array.from({ length: JOB_COUNT }, () =>
    specWith({
      name: "claiming",
      driver: "plain",
      isOnLostExplicit: true,
      command: scriptCommand({
        runMillis: random.pick([50, 300, 300, 700, 1_200, 4_000]),
        exitCode: random.chance(0.8) ? 0 : 1,
        exitsOnTerm: random.chance(0.5),
      }),
      gpus: random.pick(["", "1", "1", "2", "all"]),
      reserve: random.pick([[], ["db"], ["db=2"], ["licence"], ["db", "licence"]]),
      killGraceMillis: 400,
      retries: { count: 1, backoffMillis: 50, maxBackoffMillis: 50, onExit: [], notOnExit: [] },
      onLost: random.pick(["rerun", "rerun", "fail", "wait"]),
      priority: random.below(101),
    }),
  );

/** A job that holds a unit and ignores TERM, until its node is lost or it is cancelled. */
export const holdingSpec = (): JobSpec =>
  specWith({
    name: "holding",
    driver: "plain",
    isOnLostExplicit: true,
    command: scriptCommand({ runMillis: OUTLASTING_MILLIS, exitCode: 0, exitsOnTerm: false }),
    reserve: ["db"],
    killGraceMillis: 1_000,
    priority: 100,
  });
