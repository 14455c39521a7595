import { type JobId, mintJobId, type UnixMillis } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../../../engine/state/testing/test-schedule.ts";
import { must } from "../checker.ts";
import { NODE_SIZE } from "../checkers/jobs/tasks-fit-their-node.ts";
import type { SimCluster } from "../cluster.ts";
import type { ScheduleWorkload } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { SHORT, scriptCommand } from "../node/sim-task.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";

const NAME = "a run passes jobs that are assigned ahead";
const SCHEDULE = "backup";
const BATCH_SIZE = 100;
const EVERY_MILLIS = 2_500;
const TURNS_MAX = 2;
const OUTAGE_MILLIS = 500;

/** Such jobs run one at a time. */
const shortSpec = (runMillis: number): JobSpec =>
  specWith({
    name: SHORT,
    driver: "plain",
    isOnLostExplicit: true,
    command: scriptCommand({ runMillis, exitCode: 0, exitsOnTerm: true }),
    resources: { ...specWith().resources, cpuMillis: NODE_SIZE.cpuMillis },
    require: ["node=n1"],
  });

/** Jobs that were assigned before an outage stay ahead of a run that becomes due during it. */
function hasOutage(starts: readonly number[], dueAt: number, startedAt: number): boolean {
  return starts
    .toSorted((a, b) => a - b)
    .some((at, index, all) => {
      const idleMillis = at - (all[index - 1] ?? 0);
      return idleMillis > OUTAGE_MILLIS && at > dueAt - OUTAGE_MILLIS && at < startedAt;
    });
}

/** A batch of short jobs fills one node beside a schedule. The check reads when the programs started. */
export class ShortJobsAndRuns implements ScheduleWorkload {
  readonly #commands: RepeatedCommands;
  readonly #spec: JobSpec;
  readonly #batch: readonly JobId[];
  #hasEnded = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#commands = new RepeatedCommands(cluster, random);
    this.#spec = shortSpec(random.pick([30, 60, 120]));
    this.#batch = Array.from({ length: BATCH_SIZE }, () => mintJobId((n) => random.below(n)));
  }

  start(): void {
    const put = putNightly({
      when: { kind: "every", everyMillis: EVERY_MILLIS },
      startsAt: EPOCH_MILLIS as UnixMillis,
      jobs: [scheduledJob(this.#spec)],
    });
    const nextAt = (EPOCH_MILLIS + EVERY_MILLIS) as UnixMillis;
    const jobs = this.#batch.map((jobId) => ({ jobId, spec: encodeSpec(this.#spec) }));
    this.#commands.until({ ...put, name: SCHEDULE, nextAt }, () => {
      this.#send({ kind: "submit-jobs", jobs });
    });
  }

  /** The schedule continues until the batch has ended. */
  stop(): void {}

  onFacts(_: readonly Fact[], view: ClusterView): void {
    if (this.#hasEnded) return;
    const startOf = (id: JobId): number => view.attemptsOf(id).at(-1)?.startedAt || Infinity;
    const starts = this.#batch.map(startOf);
    if (starts.includes(Infinity)) return;
    for (const { id, scheduled, submittedAt } of view.jobs.values()) {
      if (scheduled === null || hasOutage(starts, scheduled.at, startOf(id))) continue;
      const { length } = starts.filter((at) => at > submittedAt && at < startOf(id));
      must(length <= TURNS_MAX, NAME, () => `${length} jobs started while the run ${id} waited`);
    }
    this.#hasEnded = true;
    this.#send({ kind: "pause-schedule", name: SCHEDULE, paused: true, mayChangeAny: true });
  }

  unmetCondition(): string {
    return this.#hasEnded && this.#commands.unanswered === 0 ? "" : "the batch has not ended";
  }

  #send(body: CommandBody): void {
    this.#commands.until(body, () => {});
  }
}
