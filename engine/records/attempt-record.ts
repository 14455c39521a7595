import type { Attempt, AttemptLimits } from "../../proto/gen/nl/v1/jobs.ts";
import type { ReservedUnits } from "../../proto/gen/nl/v1/shares.ts";
import {
  boolean,
  choiceOf,
  listOf,
  mappingOf,
  measured,
  number,
  recordOf,
  text,
  texts,
  time,
} from "./record-table.ts";

type Files = ReturnType<typeof withPatterns>;

const withPatterns = ({ patterns, counts, notWritten }: NonNullable<Attempt["files"]>) => ({
  patterns: counts.map((one, position) => ({ pattern: patterns[position] ?? "", ...one })),
  notWritten,
});

const idsByName = ({ units }: ReservedUnits) =>
  Object.fromEntries(units.map(({ name, ids }) => [name, ids]));

export const USED = {
  peakMemoryBytes: measured.zeroAsNull(),
  cpuTimeMillis: measured,
  throttledMillis: measured,
};

const FILES = recordOf<Files>()({
  patterns: listOf(
    recordOf<Files["patterns"][number]>()({
      pattern: text,
      storedCount: number.describe("The files that were stored"),
      storedBytes: number,
      writtenCount: number,
      writtenBytes: number,
      leftoverCount: number,
      leftoverBytes: number,
      unchangedCount: number,
      unchangedBytes: number,
      skippedCount: number.describe("The files that nl could not keep"),
      skippedBytes: number,
      linkCount: number.describe("The links to directories that nl did not follow"),
    }),
  ),
  notWritten: listOf(
    recordOf<Files["notWritten"][number]>()({
      kind: text.describe(
        "Why the files were left out: unchanged or link. Attempts of earlier releases can also have omitted, earlier, touched, or resumed for files that were stored",
      ),
      count: number,
      names: texts.describe("The first few, if the caller may list the job's files"),
    }),
  ),
});

export const ATTEMPT = recordOf<Attempt, "receivedInput">()(
  {
    id: text,
    number,
    nodeId: text,
    fence: number,
    state: choiceOf(["assigned", "starting", "running", "exited", "declined", "lost"]),
    cause: text.describe("Why the attempt was started"),
    end: text.describe("How the attempt ended"),
    exitCode: number.nullable(),
    signal: text,
    detail: text,
    assignedAt: time.zeroAsNull(),
    startedAt: time.zeroAsNull(),
    finishedAt: time.zeroAsNull(),
    stdoutBytes: number,
    stderrBytes: number,
    outputAtLeast: boolean.describe("The byte counts are lower bounds"),
    driver: text,
    imageDigest: text.nullable().describe("The ID of the container image that ran"),
    ...USED,
    memoryBytes: number.nullable().describe("The memory reserved, if the job has memory_max"),
    reserved: mappingOf(texts)
      .orElse({})
      .via(idsByName)
      .describe("The ids of the GPUs (gpu) and named units that a live attempt holds"),
    files: FILES.optional().via(withPatterns).describe("What became of the matches of `artifacts`"),
    limits: recordOf<AttemptLimits>()({
      memory: text.optional(),
      cpu: text.optional(),
      pids: text.optional(),
    })
      .optional()
      .describe("How each limit that the job specifies was enforced: kernel or none"),
  },
  "Attempt",
);
