import type {
  Comparison,
  GetChangesResponse,
  GetHistoryResponse,
  JobChange,
  JobHistory,
  PastRun,
} from "../../proto/gen/nl/v1/history.ts";
import { CHANGE_KINDS } from "../model/notes/change-text.ts";
import { builderOf } from "./build-record.ts";
import { type JsonOf, listOf, number, recordOf, text, texts, time } from "./record-table.ts";

export const IF_KNOWN = number.nullable().describe("Null if unknown");
export const STATE = text.describe("A job state, or skipped");

const PAST_RUN = recordOf<PastRun>()({
  id: text,
  state: text,
  submittedAt: time,
  durationMillis: IF_KNOWN,
  waitMillis: IF_KNOWN,
  retries: number,
  peakMemoryBytes: IF_KNOWN,
});

const JOB_HISTORY = recordOf<JobHistory>()(
  {
    name: text,
    by: text.from("principal"),
    runs: number.describe("Finished runs; each element of an array is one"),
    completed: number,
    failed: number,
    cancelled: number,
    unfinished: number,
    successRate: IF_KNOWN.computed(successRate).describe(
      "Completed runs among the completed and failed ones, 0 to 1",
    ),
    retries: number,
    flaky: number.describe("Runs that completed only after a failure"),
    usualMillis: IF_KNOWN.describe("The median of the completed runs among the newest 500"),
    worstMillis: IF_KNOWN,
    worstId: text.zeroAsNull(),
    usualWaitMillis: IF_KNOWN,
    worstWaitMillis: IF_KNOWN,
    usualMemoryBytes: IF_KNOWN,
    peakMemoryBytes: IF_KNOWN,
    usualCpuMillis: IF_KNOWN.describe("Thousandths of a core"),
    throttledPercent: IF_KNOWN,
    oomKills: number,
    reservedMemoryBytes: IF_KNOWN,
    reservedCpuMillis: IF_KNOWN,
    suggestedMemoryBytes: IF_KNOWN,
    suggestedCpuMillis: IF_KNOWN,
    recent: listOf(PAST_RUN).describe("The newest 60 runs, oldest first"),
    failedId: text.nullable().describe("The newest finished job or array, if it failed"),
  },
  "JobHistory",
);

const HISTORIES = listOf(JOB_HISTORY);

export const HISTORY = recordOf<GetHistoryResponse>()(
  {
    flows: HISTORIES.describe("With a name: the flows that match"),
    jobs: HISTORIES.describe("With a name: the jobs that match"),
    slowest: HISTORIES.describe("Without a name: the slowest jobs"),
    mostFailing: HISTORIES.describe("Without a name: the jobs that fail most"),
    flaky: HISTORIES.describe("Without a name: the flaky jobs"),
    runs: number,
    names: number,
    omittedRuns: number.describe("Runs beyond the 10,000 most recently used names"),
    index: number,
  },
  "History",
);

const CHANGE = recordOf<JobChange>()({
  kind: text.describe(CHANGE_KINDS.join(", ")),
  count: number.describe("0 if there is nothing to count, or an upload could not be read"),
  names: texts.describe("The first 10, for a caller that may read the job's output"),
});

const COMPARISON = recordOf<Comparison>()({
  id: text.from("jobId"),
  name: text,
  successId: text,
  successAt: time,
  changes: listOf(CHANGE),
});

export const CHANGES = recordOf<GetChangesResponse>()(
  {
    comparisons: listOf(COMPARISON).describe("The failed jobs that have an earlier success"),
  },
  "Changes",
);

export type ChangesRecord = JsonOf<typeof CHANGES>;

export const historyRecord = builderOf(HISTORY);
export const changesRecord = builderOf(CHANGES);

function successRate({ completed, failed }: JobHistory): number | undefined {
  return completed + failed === 0 ? undefined : completed / (completed + failed);
}
