import { mintJobId, type UnixMillis } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import type { CommandBody, SubmittedJob } from "../../../engine/state/command.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../../../engine/state/testing/test-schedule.ts";
import { must } from "../checker.ts";
import { NODE_SIZE } from "../checkers/jobs/tasks-fit-their-node.ts";
import type { SimCluster } from "../cluster.ts";
import type { NodeProfile, ScheduleWorkload } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { scriptCommand } from "../node/sim-task.ts";
import { triggerProfile } from "../triggers/trigger-profile.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { ShortJobsAndRuns } from "./short-jobs-and-runs.ts";

const NAME = "runs and a long queue take turns";
const SCHEDULES = ["backup", "poll", "report"];
const BATCH_SIZE = 12;
const EVERY_MILLIS = 100;
const TURNS_MAX = 2;

/** The worlds of the `turns` layer: many leader changes, and no other jobs. */
export function turnsProfile(random: SimRandom): NodeProfile {
  const profile = { ...triggerProfile(random), jobCount: 0 };
  if (random.chance(0.5)) return { ...profile, schedules: BatchAndRuns };
  // A node that stands still keeps the jobs that were assigned ahead, however early that was.
  const theme = { ...profile.theme, menu: ["transfer"] as const };
  return { ...profile, theme, schedules: ShortJobsAndRuns };
}

/** Such jobs run one at a time, and are never assigned ahead. */
const exclusiveSpec = (nodeId = "n1"): JobSpec =>
  specWith({
    name: "exclusive",
    driver: "plain",
    isOnLostExplicit: true,
    command: scriptCommand({ runMillis: EVERY_MILLIS, exitCode: 0, exitsOnTerm: true }),
    resources: { ...specWith().resources, cpuMillis: NODE_SIZE.cpuMillis },
    require: [`node=${nodeId}`],
    onLost: "fail",
  });

/**
 * A batch competes for one node with schedules that would fill it alone. Some seeds put jobs that
 * no node can run at the front of the queue. The check reads only when jobs were submitted and assigned.
 */
class BatchAndRuns implements ScheduleWorkload {
  readonly #random: SimRandom;
  readonly #commands: RepeatedCommands;
  readonly #stuck: readonly SubmittedJob[];
  readonly #batch: readonly SubmittedJob[];
  #hasSchedules = false;
  #hasEnded = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    const jobs = (length: number, spec: JobSpec) =>
      Array.from({ length }, () => ({
        jobId: mintJobId((n) => random.below(n)),
        spec: encodeSpec(spec),
      }));
    this.#random = random;
    this.#commands = new RepeatedCommands(cluster, random);
    this.#stuck = jobs(random.below(3), exclusiveSpec("absent"));
    this.#batch = jobs(BATCH_SIZE, exclusiveSpec());
  }

  start(): void {
    this.#send({ kind: "submit-jobs", jobs: [...this.#stuck, ...this.#batch] });
  }

  /** The schedules continue until the batch has ended. */
  stop(): void {}

  onFacts(_: readonly Fact[], view: ClusterView): void {
    if (this.#hasEnded || this.#commands.unanswered > 0) return;
    const starts = this.#batch.flatMap(({ jobId }) => view.attemptsOf(jobId)[0]?.fence ?? []);
    // Until its node has first registered, a run competes with no job.
    if (!this.#hasSchedules) {
      this.#hasSchedules = starts.length > 0;
      if (this.#hasSchedules) for (const name of SCHEDULES) this.#putSchedule(name);
      return;
    }
    const runs = [...view.jobs.values()].filter(({ scheduled }) => scheduled !== null);
    mustTakeTurns(view, runs, starts);
    if (starts.length < BATCH_SIZE) return;
    this.#hasEnded = true;
    for (const { jobId } of this.#stuck) this.#send({ kind: "cancel-job", jobId });
    for (const name of SCHEDULES) {
      this.#send({ kind: "pause-schedule", name, paused: true, mayChangeAny: true });
    }
  }

  unmetCondition(): string {
    return this.#hasEnded && this.#commands.unanswered === 0 ? "" : "the batch has not ended";
  }

  #putSchedule(name: string): void {
    const put = putNightly({
      when: { kind: "every", everyMillis: EVERY_MILLIS },
      startsAt: EPOCH_MILLIS as UnixMillis,
      jobs: [scheduledJob(exclusiveSpec())],
      catchUpMax: this.#random.pick([1, 3]),
    });
    this.#send({ ...put, name, nextAt: (EPOCH_MILLIS + EVERY_MILLIS) as UnixMillis });
  }

  #send(body: CommandBody): void {
    this.#commands.until(body, () => {});
  }
}

/** `starts` are the log indexes at which jobs of the batch were assigned. */
function mustTakeTurns(view: ClusterView, runs: readonly Job[], starts: readonly number[]): void {
  const startOf = ({ id }: Job): number => view.attemptsOf(id)[0]?.fence ?? Infinity;
  for (const run of runs) {
    const { length } = starts.filter((at) => at > run.submittedIndex && at < startOf(run));
    must(length <= TURNS_MAX, NAME, () => `${length} jobs started while the run ${run.id} waited`);
  }
  if (starts.length === BATCH_SIZE) return;
  const { length } = runs.map(startOf).filter((at) => at > Math.max(...starts) && at < Infinity);
  must(length <= TURNS_MAX * SCHEDULES.length, NAME, () => `${length} runs started in a row`);
}
