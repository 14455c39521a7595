import { NOBODY, type NodeId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { MACHINE_ID } from "../../../engine/model/node/machine-id.ts";
import type { Turnover } from "../../../engine/scheduler/ahead/plan-ahead.ts";
import { plan } from "../../../engine/scheduler/plan.ts";
import { PlannedCluster } from "../../../engine/scheduler/testing/planned-cluster.ts";
import type { Attempt } from "../../../engine/state/cluster-state.ts";
import { isQueued, slotKeyOf } from "../../../engine/state/jobs/attempts/assigned-ahead.ts";
import { nodeInfo, specWith } from "../../../engine/state/testing/test-cluster.ts";
import { minute, putNightly, scheduledJob } from "../../../engine/state/testing/test-schedule.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";

/** That of 1.6.0, which places jobs as 1.5.0 does. */
const LEVEL = 14;
const ROUNDS = 40;
const GIBIBYTE = 2 ** 30;
const USERS = ["alice", "bea", "carl"];
const POLICIES = ["least-loaded", "least-loaded", "binpack", "round-robin", "spread"] as const;
/** Runs take the job ids of their minutes. */
const FIRST_JOB = 1_000;

/** Every assignment and recall of a random history, in which memory, CPUs, slots or units run out. */
export function randomPlacements(seed: number): readonly string[] {
  const random = new SimRandom(seed, "placement");
  const cluster = randomCluster(random);
  const kinds = Array.from({ length: 1 + random.below(5) }, () => randomKind(random));
  const limits = { assignmentsMax: 256, keptMax: random.pick([2, 64]) };
  const settings = { policy: random.pick(POLICIES), limits };
  const [hasRuns, hasShortJobs] = [random.chance(0.5), random.chance(0.5)];
  let nextMinute = 1;
  return Array.from({ length: ROUNDS }, (_, round) => {
    cluster.wait(random.pick([100, 1_000, 60_000]));
    const first = FIRST_JOB * (round + 1);
    cluster.batch(random.pick(USERS), [first, first + random.below(12)], random.pick(kinds));
    if (hasRuns && cluster.now >= minute(nextMinute)) cluster.fire(nextMinute++);
    const turnover = endSome(cluster, random);
    cluster.suspects.clear();
    if (random.chance(0.1)) cluster.suspects.add(random.pick([...cluster.state.nodes.keys()]));
    const input = { ...cluster.input, ...settings, ...(hasShortJobs && { turnover }) };
    const { assignments, recalls } = plan(input);
    cluster.run({ kind: "assign-attempts", assignments });
    cluster.run({ kind: "recall-attempts", attemptIds: recalls });
    return [...assignments.map(({ jobId, nodeId }) => `${jobId}@${nodeId}`), ...recalls].join();
  });
}

function randomCluster(random: SimRandom): PlannedCluster {
  const cluster = new PlannedCluster([{}], LEVEL);
  const count = 1 + random.below(random.pick([3, 13]));
  for (let number = 2; number <= count; number++) {
    const node = nodeInfo(number, {
      featureLevel: LEVEL,
      peerId: NOBODY,
      roles: ["worker"],
      slots: random.pick([2, 4, 8]),
      cpuMillis: random.pick([2_000, 4_000, 8_000]),
      memoryBytes: random.pick([4, 8, 8]) * GIBIBYTE,
      labels: { zone: random.pick(["a", "b"]), [MACHINE_ID]: `m${random.below(2 * count)}` },
    });
    cluster.run({ kind: "register-node", node });
  }
  const changes = [{ node: "", amount: 3 }];
  cluster.run({ kind: "set-resource", name: "db", changes, replace: false });
  if (random.chance(0.3))
    cluster.run({ kind: "set-quota", user: "bea", running: random.below(6), jobs: 0, share: 2 });
  cluster.run(putNightly({ overlap: "allow", jobs: [scheduledJob(randomKind(random))] }));
  return cluster;
}

function randomKind(random: SimRandom): Partial<JobSpec> {
  const cpuMillis = random.pick([500, 1_000, 3_000]);
  const memoryBytes = random.pick([0.5, 1, 3, 3, 6]) * GIBIBYTE;
  return {
    resources: { ...specWith().resources, cpuMillis, memoryBytes },
    ...(random.chance(0.2) && { priority: random.below(100) }),
    ...(random.chance(0.2) && { require: ["zone=a"] }),
    ...(random.chance(0.2) && { reserve: [`db=${1 + random.below(2)}`] }),
  };
}

/** Ends some attempts and declines the recalled ones. All that end count as short. */
function endSome(cluster: PlannedCluster, random: SimRandom): Turnover {
  const { state } = cluster;
  const counts = new Map<NodeId, Map<string, number>>();
  const end = (attempt: Attempt): void => {
    const job = state.jobs.get(attempt.jobId);
    const key = job && slotKeyOf(job, attempt.number);
    if (key) counts.getOrInsert(attempt.nodeId, new Map()).set(key, 6);
    cluster.reportAttempt(attempt, { end: "exited", exitCode: 0 });
  };
  for (const attempt of [...state.nodes.keys()].flatMap((id) => state.liveAttempts(id))) {
    if (attempt.isRecalled) cluster.reportAttempt(attempt, { phase: "declined" });
    else if (!isQueued(attempt) && random.chance(0.2)) end(attempt);
  }
  return { windowMillis: 1_000, counts };
}
