import { expect, test } from "bun:test";
import { GetHistoryResponse, GetTimelineResponse } from "../../../../proto/gen/nl/v1/history.ts";
import { cellWidth } from "../format.ts";
import { lineText } from "../line.ts";
import { namedLines, rankingLines } from "./history-lines.ts";
import { timelineLines } from "./timeline-lines.ts";

const minute = (count: number): number => Date.parse("2026-12-24T02:00Z") + count * 60_000;
const span = (kind: string, from: number, to: number, failed = false) => ({
  kind,
  from: minute(from),
  to: minute(to),
  nodeId: "n1",
  failed,
});

const TIMELINE = GetTimelineResponse.fromPartial({
  since: minute(0),
  until: minute(20),
  flow: { name: "nightly", id: "f1", state: "failed", submittedAt: minute(0) },
  rows: [
    { name: "first", state: "completed", spans: [span("running", 0, 10)] },
    { name: "blink", state: "completed", spans: [span("running", 5, 5)] },
    {
      name: "last",
      state: "failed",
      spans: [span("waiting", 10, 15), span("running", 15, 20, true)],
    },
  ],
  criticalPath: ["first", "last"],
});

test("a timeline separates waiting from running, in local time, and marks the critical path", () => {
  const lines = timelineLines(TIMELINE, { by: "step", columns: 44, timezone: "Asia/Kolkata" });

  expect(lines.slice(3, 8).map((line) => lineText(line).trimEnd())).toEqual([
    "          07:30     07:40",
    "          ┬─────────┬─────────   WAIT    RUN",
    "◆ ✓ first ▇▇▇▇▇▇▇▇▇▇┊               - 10m00s",
    "  ✓ blink ┊    ▇    ┊               -   0.0s",
    "◆ ✗ last  ┊         ░░░░░▇▇▇▇✗  5m00s  5m00s",
  ]);
});

test("a timeline ends with the peaks that it knows, in local time", () => {
  const highest = ["cpuMillis", "later"].map((of) => ({ of, value: 1_500, at: minute(5) }));
  const timeline = { ...TIMELINE, peaks: { intervalMillis: 60_000, highest } };

  const lines = timelineLines(timeline, { by: "node", columns: 80, timezone: "Asia/Kolkata" });

  expect(lines.slice(-2).map(lineText)).toEqual([
    "Peaks, averaged over 1m00s",
    "  cores reserved         1.5  2026-12-24 07:35",
  ]);
});

const recent = [10, 20, 80].map((durationMillis) => ({ state: "completed", durationMillis }));
const JOB = { name: "バックアップ".repeat(9), runs: 3, completed: 3, recent };

test("use that was not measured is unknown, and no limit is suggested", () => {
  const text = namedLines(GetHistoryResponse.fromPartial({ jobs: [JOB] }), 80, 0)
    .map(lineText)
    .join("\n");

  expect(text).toMatch(/Memory +unknown.*\nCPU +unknown.*\nWould fit +unknown/);
  expect(text).toContain("▁▂█");
});

test.each([60, 80, 200])("tables and charts fit in %d columns", (columns) => {
  const lines = [
    ...rankingLines(GetHistoryResponse.fromPartial({ slowest: [JOB] }), columns),
    ...timelineLines(TIMELINE, { by: "node", columns, timezone: "UTC" }),
  ];

  expect(lines.map(lineText).filter((line) => cellWidth(line) > columns)).toEqual([]);
  expect(lines.map(lineText).join()).toContain("▁▂█");
});
