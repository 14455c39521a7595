import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { later, number, text } from "../store/record-fields.ts";
import { type RecordKind, recordKind } from "../store/record-kind.ts";

/** One day's usage by user or by label. */
export type Usage = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** `DAY user/alice`, `DAY team=finance`: days since 1970, UTC. */
  id: text(),
  attempts: number(),
  /** The attempts that did not exit with 0. */
  failures: number(),
  millis: number(),
  /** Milliseconds times reserved cores. */
  coreMillis: number(),
  /** Seconds times reserved mebibytes. */
  mebibyteSeconds: number(),
  /** The CPU time of the attempts for which it was measured, and their number. */
  usedCoreMillis: later<number>(STORE_LEVEL, 0, number()),
  cpuMeasuredAttempts: later<number>(STORE_LEVEL, 0, number()),
  /** Seconds times peak mebibytes of the attempts for which it was measured, and their number. */
  peakMebibyteSeconds: later<number>(STORE_LEVEL, 0, number()),
  memoryMeasuredAttempts: later<number>(STORE_LEVEL, 0, number()),
};

const usageKind = (name: string, kindNumber: number): RecordKind<Usage> =>
  recordKind<Usage>({
    name,
    number: kindNumber,
    level: 3,
    deletion: { newestKept: "usageDays" },
    isRestored: true,
    fields: FIELDS,
  });

/** Separate kinds, so that high-cardinality labels cannot evict per-user usage. */
export const USAGE = usageKind("usage", 33);
export const LABEL_USAGE = usageKind("label-usage", 35);
