import { STORE_LEVEL } from "../../model/feature-level.ts";
import { later, number, text } from "../store/record-fields.ts";
import { type RecordKind, recordKind } from "../store/record-kind.ts";

/** One day's usage by user or by label. */
export type Usage = {
  /** `DAY user/alice`, `DAY team=finance`: days since 1970, UTC. */
  readonly id: string;
  readonly attempts: number;
  /** The attempts that did not exit with 0. */
  readonly failures: number;
  readonly millis: number;
  /** Milliseconds times reserved cores. */
  readonly coreMillis: number;
  /** Seconds times reserved mebibytes. */
  readonly mebibyteSeconds: number;
  /** The CPU time of the attempts for which it was measured, and their number. */
  readonly usedCoreMillis: number;
  readonly cpuMeasuredAttempts: number;
  /** Seconds times peak mebibytes of the attempts for which it was measured, and their number. */
  readonly peakMebibyteSeconds: number;
  readonly memoryMeasuredAttempts: number;
};

const usageKind = (name: string, kindNumber: number): RecordKind<Usage> =>
  recordKind<Usage>({
    name,
    number: kindNumber,
    level: 3,
    deletion: { newestKept: "usageDays" },
    isRestored: true,
    fields: {
      id: text(),
      attempts: number(),
      failures: number(),
      millis: number(),
      coreMillis: number(),
      mebibyteSeconds: number(),
      usedCoreMillis: later(STORE_LEVEL, 0, number()),
      cpuMeasuredAttempts: later(STORE_LEVEL, 0, number()),
      peakMebibyteSeconds: later(STORE_LEVEL, 0, number()),
      memoryMeasuredAttempts: later(STORE_LEVEL, 0, number()),
    },
  });

/** Separate kinds, so that high-cardinality labels cannot evict per-user usage. */
export const USAGE = usageKind("usage", 33);
export const LABEL_USAGE = usageKind("label-usage", 35);
