import type { BlobId } from "../../../engine/model/blobs/blob-id.ts";
import { mintJobId, parseAttemptId, type UnixMillis } from "../../../engine/model/ids.ts";
import { runForJob } from "../../../engine/schedules/state/runs/read-runs.ts";
import type { ScheduleSpec } from "../../../engine/schedules/state/schedule.ts";
import { BLOB } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import type { AlertReceiver } from "../node/alert-receiver.ts";
import type { Machine } from "../node/machine.ts";
import type { NodeProfile } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { triggerProfile } from "../triggers/trigger-profile.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { dataSpec } from "./store-workload.ts";

const NAME = "no kept run is deleted in silence";
const EVERY_MILLIS = 400;
const FILES_BYTES = { large: [90_000, 150_000], small: [1_000, 40_000] };
const SINGLE_JOBS = 6;

/** The worlds of the `keep` layer: many leader changes, while kept runs outgrow every store. */
export const keepProfile = (random: SimRandom): NodeProfile => ({
  ...triggerProfile(random),
  storeLimitsBytes: [400_000, 600_000],
  schedules: KeptRuns,
});

/** Two schedules that keep all their runs, next to jobs that nobody asked to keep. */
class KeptRuns {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #commands: RepeatedCommands;
  readonly #alerts: AlertReceiver;
  /** The schedules of which the last copy of some files was deleted. */
  readonly #losers = new Set<string>();

  constructor(
    cluster: SimCluster<SimNode>,
    random: SimRandom,
    _: readonly Machine[],
    alerts: AlertReceiver,
  ) {
    this.#cluster = cluster;
    this.#random = random;
    this.#commands = new RepeatedCommands(cluster, random);
    this.#alerts = alerts;
  }

  start(): void {
    for (const [name, filesBytes] of Object.entries(FILES_BYTES)) this.#put(name, filesBytes);
    for (let i = 0; i < SINGLE_JOBS; i++) {
      const jobId = mintJobId((n) => this.#random.below(n));
      const jobs = [{ jobId, spec: encodeSpec(this.#spec([30_000, 60_000, 200_000])) }];
      this.#cluster.time.after(this.#random.between(200, 6_000), () =>
        this.#commands.until({ kind: "submit-jobs", jobs }, () => {}),
      );
    }
  }

  stop(): void {
    for (const name of Object.keys(FILES_BYTES)) this.#pause(name);
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    for (const fact of facts) {
      if (fact.kind !== "record-changed" || fact.recordKind !== BLOB.name) continue;
      const blob = view.records(BLOB).get(fact.id as BlobId);
      if (!blob?.isTrimmed || blob.attemptId === "" || blob.holders.length > 0) continue;
      const job = view.jobs.get(parseAttemptId(blob.attemptId).jobId);
      if (!job?.scheduled) continue;
      must(runForJob(view, job)?.hasLostFiles === true, NAME, () => `${job.id} is not marked`);
      this.#losers.add(job.scheduled.schedule);
    }
  }

  /** Empty when the receiver of each schedule has learned of its loss. */
  unmetCondition(): string {
    if (this.#commands.unanswered > 0) return "a call about a schedule has no answer";
    const reports = this.#alerts.messages.filter(({ detail }) => detail.includes("was not met"));
    const reported = new Set(reports.map(({ schedule }) => schedule));
    this.#cluster.observer.coverage.keptLosses = this.#losers.size;
    const [silent] = this.#losers.difference(reported);
    if (silent !== undefined) return `the loss of ${silent} is not reported`;
    const [unfounded] = reported.difference(this.#losers);
    return unfounded === undefined ? "" : `${unfounded} reports a loss, but has none`;
  }

  #put(name: string, filesBytes: readonly number[]): void {
    const notify = [{ to: "command", when: "failure", secret: "" }] as const;
    const spec = encodeSpec({ ...this.#spec(filesBytes), notify });
    const order: ScheduleSpec = {
      when: { kind: "every", everyMillis: EVERY_MILLIS },
      timezone: "UTC",
      startsAt: EPOCH_MILLIS as UnixMillis,
      overlap: "allow",
      catchUpMax: 100,
      jitterMillis: 0,
      keepRuns: 1_000,
      jobs: [{ name: "main", spec, secrets: [] }],
    };
    const nextAt = (EPOCH_MILLIS + EVERY_MILLIS) as UnixMillis;
    const put = { kind: "put-schedule", name, order, nextAt, paused: null } as const;
    this.#commands.until({ ...put, mayUseAll: true }, () => {});
  }

  #pause(name: string): void {
    const pause = { kind: "pause-schedule", name, paused: true, mayChangeAny: true } as const;
    this.#commands.until(pause, ({ kind }) => kind === "refused" && this.#pause(name));
  }

  #spec(filesBytes: readonly number[]) {
    return dataSpec(this.#random, { filesBytes, outputBytes: [0], upload: null });
  }
}
