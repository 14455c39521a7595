import { fixedRules, TEST_ZONE } from "../../../engine/calendar/testing/fixed-rules.ts";
import { setZoneRules } from "../../../engine/lib/time/zone-rules.ts";
import type { JobId, PeerId, UnixMillis } from "../../../engine/model/ids.ts";
import { CATCH_UP_ALL } from "../../../engine/schedules/model/schedule.ts";
import { SCHEDULE, type ScheduleSpec } from "../../../engine/schedules/state/schedule.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import type { NodeProfile, ScheduleWorkload } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { scriptCommand } from "../node/sim-task.ts";
import { triggerProfile } from "../triggers/trigger-profile.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";

const NAME = "each wall time runs once";
const SCHEDULE_NAME = "quarterly";
/** Between two runs, and between the offsets of two editions. */
const STEP_MILLIS = 900_000;
const EDITIONS = 8;
/** Longer than a repeated command can be under way. */
const SETTLE_MILLIS = 300;

/** The worlds of the `zones` layer: many leader changes among servers with different rules. */
export const zoneProfile = (random: SimRandom): NodeProfile => ({
  ...triggerProfile(random),
  nodeCount: random.pick([3, 3, 5]),
  schedules: ChangingRules,
});

/**
 * Gives each server its own edition of the time zone rules, and replaces it again and again. Each
 * edition is a quarter of an hour ahead of the last, and so makes one more time due. The runs must
 * never outnumber the times that were due by any server's rules, and in the end must equal them.
 */
export class ChangingRules implements ScheduleWorkload {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #commands: RepeatedCommands;
  /** By edition 0. Within a run of the simulator, every edition has a time at this instant. */
  readonly #firstAt: number;
  readonly #editions = new Map<PeerId | null, number>();
  readonly #runs = new Set<JobId>();
  #newest = 0;
  #createdAt: number | null = null;
  #isStopped = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#commands = new RepeatedCommands(cluster, random);
    this.#firstAt = EPOCH_MILLIS + random.pick([3_000, 5_000, 7_000]);
  }

  start(): void {
    const offsetMillis = STEP_MILLIS - (this.#firstAt % STEP_MILLIS);
    setZoneRules(() => {
      const edition = this.#editions.get(this.#cluster.runningPeer()) ?? 0;
      return fixedRules(offsetMillis + edition * STEP_MILLIS);
    });
    const command = scriptCommand({ runMillis: 5, exitCode: 0, exitsOnTerm: true });
    const order: ScheduleSpec = {
      when: { kind: "cron", cron: "*/15 0-23 * * *" },
      timezone: TEST_ZONE,
      startsAt: EPOCH_MILLIS as UnixMillis,
      overlap: "allow",
      catchUpMax: this.#random.pick([0, 1, CATCH_UP_ALL]),
      jitterMillis: 0,
      jobs: [
        {
          name: "main",
          spec: encodeSpec(specWith({ driver: "plain", isOnLostExplicit: true, command })),
          secrets: [],
        },
      ],
    };
    this.#put(order, { at: this.#firstAt, offsetMillis });
  }

  #put(order: ScheduleSpec, { at, offsetMillis }: { at: number; offsetMillis: number }): void {
    const next = { nextAt: at as UnixMillis, nextWall: at + offsetMillis };
    const put = { kind: "put-schedule", name: SCHEDULE_NAME, order, paused: null } as const;
    this.#commands.until({ ...put, ...next, mayUseAll: true }, () =>
      this.#cluster.time.after(SETTLE_MILLIS, () => {
        // The API plans each try of a request anew, so it stores no time that has long passed.
        if ((this.#createdAt ?? 0) >= at) this.#put(order, { at: at + STEP_MILLIS, offsetMillis });
        else this.#changeRules();
      }),
    );
  }

  stop(): void {
    this.#isStopped = true;
    for (const peer of this.#cluster.peers) this.#editions.set(peer, this.#newest);
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    this.#createdAt ??= view.records(SCHEDULE).get(SCHEDULE_NAME)?.lastAt ?? null;
    for (const fact of facts) {
      const job = fact.kind === "job-changed" ? view.jobs.get(fact.jobId) : undefined;
      if (job?.scheduled?.schedule === SCHEDULE_NAME) this.#runs.add(job.id);
    }
    const due = this.#dueCount(view.appliedAt);
    const started = [...this.#runs].filter((id) => view.jobs.has(id)).length;
    must(started <= due, NAME, () => `${started} runs have started for ${due} times`);
  }

  unmetCondition(view: ClusterView): string {
    if (this.#commands.unanswered > 0) return "a call about the schedule has no answer";
    if (!view.records(SCHEDULE).has(SCHEDULE_NAME)) return "the schedule does not exist";
    const due = this.#dueCount(EPOCH_MILLIS + this.#cluster.time.now);
    return this.#runs.size === due ? "" : `${this.#runs.size} runs have started for ${due} times`;
  }

  #dueCount(now: number): number {
    const hasFirst = (this.#createdAt ?? Infinity) < this.#firstAt && now >= this.#firstAt;
    return this.#newest + Number(hasFirst);
  }

  #changeRules(): void {
    if (this.#isStopped) return;
    const random = this.#random;
    const edition = Math.min(EDITIONS, Math.max(0, this.#newest + random.pick([-2, -1, 1, 1, 2])));
    const peer = random.chance(0.5) ? this.#cluster.leader() : null;
    this.#editions.set(peer ?? random.pick(this.#cluster.peers), edition);
    this.#newest = Math.max(this.#newest, edition);
    // Like any change of a schedule, this makes the leader examine it before its next poll.
    const resume = { kind: "pause-schedule", name: SCHEDULE_NAME, paused: false } as const;
    this.#commands.until({ ...resume, mayChangeAny: true }, () => {});
    this.#cluster.time.after(random.between(300, 1_500), () => this.#changeRules());
  }
}
