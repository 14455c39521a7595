import { BOUND_MINIMA } from "./bound/bound-coverage.ts";
import { BUCKET_MINIMA } from "./bucket/bucket-coverage.ts";
import { CLONES_MINIMA } from "./clones/clones-coverage.ts";
import { MODEL_FAULTS } from "./core/core-faults.ts";
import type { Coverage } from "./coverage.ts";
import { FAULTS, type Fault } from "./fault.ts";
import { LEASE_MINIMA } from "./lease/lease-coverage.ts";
import { MACHINES_MINIMA } from "./machines/machines-coverage.ts";
import { OLD_MINIMA } from "./old/old-coverage.ts";
import { PERSONAL_MINIMA } from "./personal/personal-coverage.ts";
import { median, type RunReport, total } from "./run.ts";
import { STORE_MINIMA } from "./store/store-coverage.ts";

/** The batch size that the totals below assume. */
export const FULL_BATCH_SEEDS = 200;
/** A real disk takes its time. */
const SQLITE_SEEDS = 40;

/** Whether so many seeds have met enough chance for their totals to mean something. */
export const isSignificant = (layer: string, seeds: number): boolean =>
  seeds >= (layer === "sqlite" ? SQLITE_SEEDS : FULL_BATCH_SEEDS);

type Minima = {
  /** The minimum duration of a seed, in virtual time. */
  readonly seedMillis: number;
  readonly medians: Partial<Coverage>;
  /** Minimum totals over 200 seeds. */
  readonly totals: Partial<Coverage>;
  /** Maximum totals over 200 seeds. More would mean that the checkers skipped too much. */
  readonly excuses?: Partial<Coverage>;
};

/** Those that a world without jobs cannot suffer. */
const NODE_ONLY_FAULTS: readonly Fault[] = [
  "lose-node",
  "lose-leader",
  "kill-host",
  "drain",
  "jump-clock",
  "delay-reports",
];
/** Those that only the driver of a lone core can do to it. */
const CORE_ONLY_FAULTS: readonly Fault[] = [
  ...(["cut-snapshots", "die-in-restore", "rolling"] as const),
  ...(["transfer-and-crash", "campaign-all", "orphan-tail"] as const),
];
const STRIKES_MIN = 5;
const everyFaultBut = (others: readonly Fault[]): Partial<Coverage> =>
  Object.fromEntries(
    FAULTS.filter((fault) => !others.includes(fault)).map((fault) => [fault, STRIKES_MIN]),
  );

/** About a third of what a batch usually sees. */
const MINIMA: Readonly<Record<string, Minima>> = {
  core: {
    seedMillis: 7_000,
    excuses: { undecided: 60, stranded: 8 },
    medians: { elections: 3, crashes: 3, acked: 30, reads: 5 },
    totals: {
      ...everyFaultBut(NODE_ONLY_FAULTS),
      doubled: 500,
      overtaken: 500,
      torn: 100,
      damaged: 30,
      repaired: 10,
      reopenedSessions: 10,
      snapshots: 1_000,
      snapshotsSent: 100,
      snapshotsBroken: 5,
      restores: 100,
      // Rare: only a long batch must have seen some.
      abas: 0.5,
      readmissions: 0.5,
      truncations: 500,
      crashesInRestore: 5,
      wiped: 15,
      rejectedStores: 100,
      confChanges: 200,
      joints: 80,
      explicitJoints: 30,
      promotions: 20,
      removals: 80,
      removedLeaders: 30,
      rejectedConfs: 150,
      transfersWon: 15,
      transfersLost: 6,
      stallStepDowns: 5,
      quorumStepDowns: 20,
      diskFailures: 80,
      dropped: 40,
      rejectedReads: 500,
      duplicateCommands: 500,
      disturbances: 15,
    },
  },
  node: {
    seedMillis: 10_000,
    medians: { elections: 3, crashes: 2, finished: 20 },
    totals: {
      ...everyFaultBut(CORE_ONLY_FAULTS),
      lostNodes: 20,
      reruns: 20,
      damaged: 10,
      cancelled: 100,
      collected: 100,
      followed: 40,
      givenUp: 30,
      elements: 200,
      ahead: 1_000,
      recalled: 60,
      aheadOnWorker: 300,
      aheadOfQuota: 300,
      aheadOfMaxParallel: 500,
      recalledForPriority: 20,
      drainedInQueue: 3,
      cancelledInQueue: 3,
      lostInQueue: 3,
      held: 30,
      drains: 10,
      snapshots: 200,
      restores: 20,
      diskFailures: 10,
      rejectedRaises: 30,
      joins: 60,
      wiped: 3,
      expulsions: 30,
      staged: 80,
      copiedBlobs: 200,
      damagedBlobs: 10,
      trimmedBlobs: 20,
      removedBlobs: 200,
    },
  },
  store: {
    seedMillis: 10_000,
    medians: { finished: 20, staged: 5 },
    totals: { ...STORE_MINIMA, collected: 2_000, damagedBlobs: 300, lostNodes: 2, expulsions: 30 },
  },
  bucket: { seedMillis: 10_000, medians: { storedObjects: 5 }, totals: BUCKET_MINIMA },
  lease: { seedMillis: 10_000, medians: { finished: 8 }, totals: LEASE_MINIMA },
  machines: { seedMillis: 2_000, medians: { joins: 1 }, totals: MACHINES_MINIMA },
  personal: { seedMillis: 2_000, medians: { personalRuns: 2 }, totals: PERSONAL_MINIMA },
  clones: { seedMillis: 2_000, medians: { finished: 8 }, totals: CLONES_MINIMA },
  bound: { seedMillis: 10_000, medians: { finished: 15 }, totals: BOUND_MINIMA },
  old: { seedMillis: 2_000, medians: { finished: 5, levelRises: 2 }, totals: OLD_MINIMA },
  temporary: { seedMillis: 20_000, medians: { joins: 200, temporaryRuns: 100 }, totals: {} },
  sqlite: {
    seedMillis: 7_000,
    medians: { elections: 2, crashes: 2, acked: 30, reads: 5 },
    totals: {
      ...everyFaultBut([...NODE_ONLY_FAULTS, ...MODEL_FAULTS]),
      torn: 100,
      truncations: 500,
      snapshots: 800,
      snapshotsSent: 30,
      restores: 30,
      diskFailures: 40,
      rejectedReads: 500,
      duplicateCommands: 500,
    },
  },
};

/** Where a batch of a layer was not bad enough to have shown anything; empty = it was. */
export function shortfalls(layer: string, reports: readonly RunReport[]): readonly string[] {
  const minima = MINIMA[layer];
  if (minima === undefined) return [];
  const shortest = Math.min(...reports.map(({ millis }) => millis));
  const share = reports.length / FULL_BATCH_SEEDS;
  return [
    ...(shortest < minima.seedMillis ? [`a seed lasted only ${shortest} ms of virtual time`] : []),
    ...coverageEntries(minima.medians).flatMap(([what, wanted]) => {
      const seen = median(reports, what);
      return seen < wanted ? [`the median seed saw ${seen} ${what}, not ${wanted}`] : [];
    }),
    ...coverageEntries(minima.totals).flatMap(([what, wanted]) => {
      const seen = total(reports, what);
      const least = Math.floor(wanted * share);
      return seen < least ? [`the batch saw ${seen} ${what}, not ${least}`] : [];
    }),
    ...coverageEntries(minima.excuses ?? {}).flatMap(([what, allowed]) => {
      const seen = total(reports, what);
      const most = Math.ceil(allowed * share);
      return seen > most ? [`the batch saw ${seen} ${what}, more than ${most}`] : [];
    }),
  ];
}

const coverageEntries = (
  table: Partial<Coverage>,
): readonly (readonly [keyof Coverage, number])[] =>
  Object.entries(table) as [keyof Coverage, number][];
