import { type Day, dayOf } from "./calendar.ts";
import type { Inbox } from "./inbox.ts";
import type { SharedClock } from "./shared-clock.ts";
import type { YearCluster } from "./year-cluster.ts";
import { MIB, MIN_FREE_BYTES, type YearDisk } from "./year-disk.ts";

/** What happens at a local time, such as `02:30`. It throws if the ledger disagrees with nl. */
export type Appointment = readonly [time: string, run: () => Promise<void> | void];

/** Something that users or other programs do, with the ledger of what nl owes them. */
export type Workload = {
  readonly name: string;
  /** An appointment ends only when its jobs have, because the clock then jumps to the next. */
  readonly plan: (day: Day) => readonly Appointment[];
  /** Makes the last checks, and describes what was exercised. */
  readonly finish: () => Promise<string> | string;
};

type Parts = {
  readonly days: number;
  /** The day on which the last release is replaced; -1 without an upgrade. */
  readonly upgradeDay: number;
  /** The build to upgrade to. */
  readonly binary: string;
  readonly clock: SharedClock;
  readonly disk: YearDisk;
  readonly cluster: YearCluster;
  readonly inbox: Inbox;
};

/** The disk is sized so that each node's default store limit is about this. */
export const STORE_BYTES = 20 * MIB;

/** What the workloads share. */
export class Year {
  readonly days: number;
  readonly upgradeDay: number;
  readonly binary: string;
  readonly clock: SharedClock;
  readonly disk: YearDisk;
  readonly cluster: YearCluster;
  readonly inbox: Inbox;
  readonly problems: string[] = [];
  today: Day = dayOf(0);
  /** The last day on which something other than the store took much of the disk. */
  squeezedOn = Number.NEGATIVE_INFINITY;
  /** The most that the schedules write in one night. */
  nightlyBytesMax = 0;
  /** The bytes that each schedule has to keep, by the ledgers. */
  readonly keptBytes = new Map<string, number>();
  /** By day, the lowest default limit of a store while new data was stored. */
  readonly #lowestLimits = new Map<number, number>();
  readonly #postponed: (() => Promise<void>)[] = [];
  #isDiskHeld = false;

  constructor(parts: Parts) {
    this.days = parts.days;
    this.upgradeDay = parts.upgradeDay;
    this.binary = parts.binary;
    this.clock = parts.clock;
    this.disk = parts.disk;
    this.cluster = parts.cluster;
    this.inbox = parts.inbox;
  }

  /** Records a disagreement. The year continues, so that one run finds several. */
  fail(sentence: string): void {
    this.problems.push(sentence);
    console.log(`✗ day ${this.today.number} (${this.today.date}), ${sentence}`);
  }

  /** Whether the whole day runs on the build under test. */
  isUpgraded(day: Day): boolean {
    return day.number > this.upgradeDay;
  }

  /** Half of the available space: the store's bytes and the free space, without `min-free`. */
  limitOf(nodeId: string): number {
    return (this.cluster.jobDataBytes(nodeId) + this.disk.freeBytes - MIN_FREE_BYTES) / 2;
  }

  /** Call when a job has stored data, which can displace older data. */
  noteNewData(): void {
    const limits = this.cluster.nodeIds.map((id) => this.limitOf(id));
    const { number } = this.today;
    this.#lowestLimits.set(number, Math.min(this.#lowestLimits.get(number) ?? Infinity, ...limits));
  }

  /** Includes yesterday, because trimming follows with a delay. */
  get lowestLimit(): number {
    const days = [this.today.number - 1, this.today.number];
    return Math.min(...days.map((day) => this.#lowestLimits.get(day) ?? Infinity));
  }

  /** The outside program writes until this much is free, so that no node accepts jobs. */
  async holdDisk(freeBytes: number): Promise<void> {
    this.squeezedOn = this.today.number;
    this.#isDiskHeld = true;
    this.disk.fillTo(freeBytes);
    await this.cluster.awaitAll("disk full");
  }

  get isDiskHeld(): boolean {
    return this.#isDiskHeld;
  }

  /** Makes a check now, or else when the outside program releases the disk. */
  async onceDiskIsFree(verify: () => Promise<void>): Promise<void> {
    if (this.#isDiskHeld) this.#postponed.push(verify);
    else await verify();
  }

  /** The cluster must then recover unaided. */
  async releaseDisk(): Promise<void> {
    this.disk.release();
    this.#isDiskHeld = false;
    this.squeezedOn = this.today.number;
    await this.cluster.awaitAll("ready");
    for (const verify of this.#postponed.splice(0)) await verify();
  }
}

export function check(condition: boolean, sentence: string): asserts condition {
  if (!condition) throw new Error(sentence);
}
