import type {
  GetTimelineResponse,
  NodeLoad,
  Peak,
  Peaks,
  SlowestElement,
  TimelineRow,
  TimeSpan,
} from "../../proto/gen/nl/v1/history.ts";
import { builderOf } from "./build-record.ts";
import { FLOW } from "./flow-record.ts";
import { STATE } from "./history-record.ts";
import {
  boolean,
  choiceOf,
  type JsonOf,
  listOf,
  number,
  recordOf,
  text,
  texts,
  time,
} from "./record-table.ts";

const SPAN = recordOf<TimeSpan>()({
  kind: choiceOf(["waiting", "running"]),
  from: time,
  to: time,
  node: text.zeroAsNull().from("nodeId"),
  failed: boolean,
});

const TIMELINE_ROW = recordOf<TimelineRow>()({
  id: text.from("jobId"),
  name: text,
  state: STATE,
  spans: listOf(SPAN),
  origin: text.describe("In a period: the name of the job's flow or schedule").omitZero(),
  slowest: recordOf<SlowestElement>()({
    jobId: text,
    index: number,
    item: text,
    durationMillis: number,
  })
    .describe("For an array: the element that ran longest")
    .optional(),
});

const LOAD = listOf(number).describe("The average number of jobs in each interval");

const PEAK = recordOf<Peak>()({
  of: text.describe("Jobs that were waiting or running, or reserved cpuMillis or memoryBytes"),
  value: number,
  at: time,
});

export const TIMELINE = recordOf<GetTimelineResponse>()(
  {
    since: time,
    until: time,
    rows: listOf(TIMELINE_ROW),
    total: number.describe("The number of jobs in the period; the longest have a row"),
    nodes: listOf(recordOf<NodeLoad>()({ node: text.from("nodeId"), running: LOAD })),
    waiting: LOAD,
    peaks: recordOf<Peaks>()({ intervalMillis: number, highest: listOf(PEAK) })
      .describe("In a period: the highest load, as averages over short intervals")
      .optional(),
    flow: FLOW.nullable(),
    criticalPath: texts,
    index: number,
  },
  "Timeline",
);

export type TimelineRecord = JsonOf<typeof TIMELINE>;

export const timelineRecord = builderOf(TIMELINE);
