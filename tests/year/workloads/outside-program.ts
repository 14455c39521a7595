import { mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../cluster/harness/until.ts";
import { sum } from "../../faults/measure-usage.ts";
import type { Day } from "../calendar.ts";
import { isFiring } from "../inbox.ts";
import { createFile, withBystander } from "../jobs.ts";
import { MISS_ALERTS } from "../timetable.ts";
import type { Appointment, Workload, Year } from "../year.ts";
import { BALLAST_BYTES, ENOUGH_BYTES, entriesOf, MIB, MIN_FREE_BYTES } from "../year-disk.ts";

/** Low, and too low for deleting job data to end that. Running jobs still keep their output. */
const LOW_BYTES = 0.4 * MIN_FREE_BYTES;
/** The nodes need their ballast. */
const FULL_BYTES = BALLAST_BYTES / 2;
const SLIGHT_DAY = 6;
const SLOW_DAYS = { first: 11, last: 14 };
const SUDDEN_DAY = 17;
const OSCILLATIONS = 3;
const SHORTAGE_ALERTS = ["low_disk", ...MISS_ALERTS];

/** Another program fills the disk: over days, suddenly and repeatedly, and almost completely. */
export function outsideProgram(year: Year): Workload {
  const { cluster, disk, inbox } = year;
  let [holds, shortages] = [0, 0];
  const hold = async (freeBytes: number): Promise<void> => {
    await year.holdDisk(freeBytes);
    holds += 1;
  };
  /** Leaves space for the night's files: in a task's directory, in its store and as a copy. */
  const creep = (): void => {
    const leastBytes = MIN_FREE_BYTES + 4 * MIB + 3 * year.nightlyBytesMax;
    year.squeezedOn = year.today.number;
    disk.fillTo((disk.freeBytes + leastBytes) / 2);
  };
  /** If a node can end the shortage with data that nobody keeps, it must. */
  const takeSlightlyTooMuch = async (): Promise<void> => {
    const freeBytes = MIN_FREE_BYTES - MIB / 4;
    const keptBytes = sum([...year.keptBytes.values()]);
    const mostBytes = Math.max(...cluster.nodeIds.map((id) => cluster.jobDataBytes(id)));
    if (freeBytes + mostBytes - keptBytes < ENOUGH_BYTES + MIB) return;
    try {
      disk.fillTo(freeBytes);
      await until("ordinary data ends the shortage", () => disk.freeBytes >= MIN_FREE_BYTES);
      await cluster.awaitAll("ready");
      // A deletion that was under way can end it before a node has seen it.
      if (disk.freeBytes >= ENOUGH_BYTES) shortages += 1;
    } finally {
      await year.releaseDisk();
    }
  };
  const awaitAlerts = (what: string, isWanted: boolean): Promise<unknown> =>
    until(`low_disk ${what} for every node`, () =>
      cluster.nodeIds.every(
        (id) => inbox.alertsOf("admin", id, "low_disk").slice(-1).some(isFiring) === isWanted,
      ),
    );
  const holdOvernight = async (): Promise<void> => {
    await hold(LOW_BYTES);
    await awaitAlerts("begins", true);
  };
  const release = async (): Promise<void> => {
    await year.releaseDisk();
    await awaitAlerts("ends", false);
  };
  const oscillate = async (): Promise<void> => {
    await fillUnpackCache(year);
    await withBystander(year, async () => {
      for (let round = 0; round < OSCILLATIONS; round++) {
        try {
          await hold(LOW_BYTES);
          await until("the unpack cache is given up", () => unpackCacheBytes(year) === 0);
        } finally {
          await year.releaseDisk();
        }
      }
    });
  };
  const fillCompletely = async (): Promise<void> => {
    try {
      await hold(FULL_BYTES);
      await until("a ballast is released", () => cluster.ballasts < cluster.setup.nodes);
    } finally {
      await year.releaseDisk();
    }
    await cluster.awaitBallasts();
  };

  let reviewedAlerts = 0;
  const findFalseAlerts = (): void => {
    const fresh = inbox.alerts.slice(reviewedAlerts);
    reviewedAlerts += fresh.length;
    if (year.squeezedOn >= year.today.number - 1) return;
    for (const { about, kind, detail } of fresh.filter(isFiring)) {
      if (SHORTAGE_ALERTS.includes(kind)) year.fail(`a false alert for ${about}: ${detail}`);
    }
  };

  const plan = ({ ofCycle }: Day): readonly Appointment[] => {
    if (ofCycle >= SLOW_DAYS.first && ofCycle < SLOW_DAYS.last) return [["18:00", creep]];
    if (ofCycle === SLOW_DAYS.last) return [["18:00", holdOvernight]];
    if (ofCycle === SLOW_DAYS.last + 1) return [["09:30", release]];
    if (ofCycle === SLIGHT_DAY) return [["14:00", takeSlightlyTooMuch]];
    if (ofCycle !== SUDDEN_DAY) return [];
    return [
      ["14:00", oscillate],
      ["15:00", fillCompletely],
    ];
  };
  return {
    name: "outside program",
    plan: (day) => [...plan(day), ["23:30", findFalseAlerts]],
    finish: () => `held the disk ${holds} times; nl ended ${shortages} small shortages`,
  };
}

/** The elements of an array share their upload through the cache. */
async function fillUnpackCache(year: Year): Promise<void> {
  const { cluster } = year;
  mkdirSync(join(cluster.world, "project"), { recursive: true });
  createFile(year, "project/model", 2 * MIB);
  const upload = ["--upload", join(cluster.world, "project")];
  await cluster.nl(
    "cy",
    "submit",
    "--wait",
    "--driver=process",
    "--array=2",
    ...upload,
    "--",
    "true",
  );
  year.noteNewData();
  await until("the unpack cache has the upload", () => unpackCacheBytes(year) > 0);
}

/** The cache is in files without a name, which the task hosts keep open. */
export function unpackCacheBytes({ cluster, disk }: Year): number {
  const { dev } = statSync(disk.path);
  return cluster.nodeIds
    .flatMap((id) => cluster.hostPids(id))
    .flatMap((pid) => entriesOf(`/proc/${pid}/fd`))
    .flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? [])
    .filter((file) => file.dev === dev && file.nlink === 0)
    .reduce((bytes, file) => bytes + file.blocks * 512, 0);
}
