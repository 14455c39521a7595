import type { JobId, UnixMillis } from "../../../engine/model/ids.ts";
import { CATCH_UP_ALL } from "../../../engine/schedules/model/schedule.ts";
import { SCHEDULE, type ScheduleSpec } from "../../../engine/schedules/state/schedule.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { NODE_HEALTH } from "../../../engine/state/events/node-health.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import type { Machine } from "../node/machine.ts";
import { CLOCK_JUMP_MILLIS_MAX } from "../node/node-faults.ts";
import type { ScheduleWorkload } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { scriptCommand } from "../node/sim-task.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";

const NAME = "schedules follow the majority's clock";
const SCHEDULE_NAME = "tick";
const EVERY_MILLIS = 500;
const READ_MILLIS = 50;
const WRONG_MILLIS = [30_000, 5 * 3_600_000] as const;
/** A reading of another machine's clock ages at the rate of the reader's. */
const EARLY_MILLIS_MAX = CLOCK_JUMP_MILLIS_MAX + 500;

/**
 * Sets the clock of every server again and again: a changing minority is far off, and stays so after
 * the faults. Every due time must run once and not early. In the end, exactly that minority has
 * alerts, and it does not lead.
 */
export class WrongClocks implements ScheduleWorkload {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #machines: readonly Machine[];
  readonly #commands: RepeatedCommands;
  readonly #runs = new Map<number, JobId>();
  #wrong: readonly Machine[] = [];
  #stoppedAt: number | null = null;
  #isPausing = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom, machines: readonly Machine[]) {
    this.#cluster = cluster;
    this.#random = random;
    this.#machines = machines;
    this.#commands = new RepeatedCommands(cluster, random);
  }

  get #now(): number {
    return EPOCH_MILLIS + this.#cluster.time.now;
  }

  start(): void {
    const command = scriptCommand({ runMillis: 5, exitCode: 0, exitsOnTerm: true });
    const spec = encodeSpec(specWith({ driver: "plain", isOnLostExplicit: true, command }));
    const order: ScheduleSpec = {
      when: { kind: "every", everyMillis: EVERY_MILLIS },
      timezone: "UTC",
      startsAt: EPOCH_MILLIS as UnixMillis,
      overlap: "allow",
      catchUpMax: CATCH_UP_ALL,
      jitterMillis: 0,
      jobs: [{ name: "main", spec, secrets: [] }],
    };
    const nextAt = (EPOCH_MILLIS + EVERY_MILLIS) as UnixMillis;
    const put = { kind: "put-schedule", name: SCHEDULE_NAME, order, nextAt, paused: null } as const;
    this.#commands.until({ ...put, mayUseAll: true }, () => {});
    this.#setClocks();
    this.#readTimes();
  }

  stop(): void {
    this.#stoppedAt = this.#now;
  }

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    for (const fact of facts) {
      const job = fact.kind === "job-changed" ? view.jobs.get(fact.jobId) : undefined;
      if (job?.scheduled?.schedule !== SCHEDULE_NAME) continue;
      const { at } = job.scheduled;
      const known = this.#runs.get(at) ?? job.id;
      must(known === job.id, NAME, () => `${at} has started ${known} and ${job.id}`);
      must(at - this.#now <= EARLY_MILLIS_MAX, NAME, () => `${at} is ${at - this.#now} ms early`);
      this.#runs.set(at, job.id);
    }
    if (this.#isPausing || this.#missingRun(view) !== "") return;
    this.#isPausing = true;
    const pause = { kind: "pause-schedule", name: SCHEDULE_NAME, paused: true } as const;
    this.#commands.until({ ...pause, mayChangeAny: true }, () => {});
  }

  unmetCondition(view: ClusterView): string {
    if (this.#commands.unanswered > 0) return "a call about the schedule has no answer";
    const leader = this.#machines[(this.#cluster.leader() ?? 0) - 1];
    if (leader === undefined || this.#wrong.includes(leader)) return "no right clock leads";
    for (const machine of this.#machines) {
      const alerts = view.records(NODE_HEALTH).get(machine.nodeId)?.alerts ?? [];
      const kinds = alerts.map(({ kind }) => kind).join();
      const expected = this.#wrong.includes(machine) ? "clock" : "";
      if (kinds !== expected) return `${machine.nodeId} has the alerts [${kinds}]`;
    }
    return this.#missingRun(view);
  }

  #missingRun(view: ClusterView): string {
    const schedule = view.records(SCHEDULE).get(SCHEDULE_NAME);
    if (schedule === undefined || this.#stoppedAt === null) return "the schedule is not due yet";
    const first = Math.min(schedule.updatedAt + EVERY_MILLIS, ...this.#runs.keys());
    for (let at = EPOCH_MILLIS; at <= this.#stoppedAt; at += EVERY_MILLIS) {
      if (at >= first && !this.#runs.has(at)) return `${at} has no run`;
    }
    return "";
  }

  /** As the API does, also on a follower that has not heard another clock yet. */
  #readTimes(): void {
    for (const peer of this.#cluster.peers)
      this.#cluster.within(peer, (node) => void (node.isStarted && node.replica.time()));
    this.#cluster.time.after(READ_MILLIS, () => this.#readTimes());
  }

  #setClocks(): void {
    if (this.#stoppedAt !== null) return;
    const random = this.#random;
    const leader = this.#machines[(this.#cluster.leader() ?? 0) - 1];
    const minority = Math.floor((this.#machines.length - 1) / 2);
    this.#wrong = Array.from({ length: minority }, (_, position) =>
      position === 0 && leader && random.chance(0.5) ? leader : random.pick(this.#machines),
    );
    // The wrong clocks agree with each other, as with a common time server.
    const wrongMillis = random.pick([-1, 1]) * random.between(...WRONG_MILLIS);
    for (const machine of this.#machines) {
      const offMillis = random.between(-CLOCK_JUMP_MILLIS_MAX, CLOCK_JUMP_MILLIS_MAX);
      machine.clock.wallOffsetMillis = this.#wrong.includes(machine) ? wrongMillis : offMillis;
    }
    this.#cluster.time.after(random.between(500, 4_000), () => this.#setClocks());
  }
}
