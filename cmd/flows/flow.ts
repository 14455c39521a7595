import type { FlowInfo } from "../../engine/client/client.ts";
import { flowRecord, stepRecord } from "../../engine/records/flow-record.ts";
import { changesRecord } from "../../engine/records/history-record.ts";
import { versioned } from "../../engine/records/versioned.ts";
import { flowCounts, stepRows, stepTexts } from "../../engine/ui/view/flow-steps.ts";
import { runDate, runDuration } from "../../engine/ui/view/runs/run-text.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { TIMEOUT_ARG, waitLimit } from "../cli/input/wait-timeout.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient, withClient } from "../connection/with-client.ts";
import { usingScheduleClient } from "../connection/with-schedule-client.ts";
import { fetchChanges, printChanges } from "../history/changes.ts";
import { findRun } from "../jobs/select/targets.ts";
import { isForPeople, numeric, outputFormat, type Printing, printRows } from "../print/print.ts";
import { printData } from "../print/print-data.ts";
import { shortTime } from "../print/short-time.ts";
import { DATE_ARGS } from "../schedules/named-run.ts";
import { printRemarks } from "../schedules/print-remarks.ts";
import { printFailures } from "../schedules/run-failures.ts";
import { waitForRun } from "../schedules/wait-for-run.ts";
import { cancelRun } from "./cancel-run.ts";
import {
  descriptionLines,
  flowLine,
  parameterLines,
  scheduleLines,
  stateSuffix,
  waitingLines,
} from "./flow-lines.ts";
import { outOfDateFlowNote, printRepairNotes } from "./repair-notes.ts";

export const flowLs = command({
  name: "ls",
  summary: "List flows, newest first",
  operation: "Flows.ListFlows",
  examples: ["nl flow ls", "nl flow ls --name 'nightly*' -o json"],
  foreign: {
    "--state": "nl flow ls | grep failed; for their jobs: nl ps --state failed,cancelled",
  },
  args: {
    name: valueFlag("NAME", "Filter by name; * matches any text"),
  },
  run: usingClient(async (client, { args, world }) => {
    // A page can repeat flows if the last one of the previous page has been deleted.
    const flows = new Map<string, FlowInfo>();
    let cursor = "";
    do {
      const page = orFail(await client.listFlows(args.name ?? "", cursor));
      for (const flow of page.flows) flows.set(flow.id, flow);
      cursor = page.nextCursor ?? "";
    } while (cursor !== "");
    printRows([...flows.values()], printing(world.now()), { args, world });
  }),
});

export const flowShow = command({
  name: "show",
  summary: "Show a flow's jobs and their states in dependency order",
  operation: "Flows.GetFlow",
  examples: [
    "nl flow show nightly",
    "nl flow show nightly --date yesterday",
    "nl flow show 01j9xk5a -o json",
  ],
  args: DATE_ARGS,
  positionals: { name: "FLOW", min: 1, max: 1 },
  run: usingScheduleClient(async (client, { args, world }) => {
    const run = await findRun(client, { args, world });
    const { flow, steps } = run;
    const hasFailure = run.hasFlow && steps.some(({ job }) => job?.state === "failed");
    const changes = hasFailure ? await fetchChanges(client, { flow: flow.id }, world) : [];
    if (isForPeople(outputFormat(args))) {
      const about = [
        ...descriptionLines(flow),
        ...scheduleLines(flow),
        ...parameterLines(steps),
        ...waitingLines(run.waiting),
      ];
      const lines = [flowLine(flow), ...about, ...stepTexts(stepRows(steps, world.now()))];
      world.out(`${lines.join("\n")}\n`);
      printRemarks(flow, world);
      printChanges(changes, world);
      printRepairNotes([outOfDateFlowNote(flow)], world);
      if (flow.newerRun) world.err(`nl: flow ${flow.id} has a newer run: ${flow.newerRun}\n`);
      await printFailures(client, { flow, steps }, world);
      return;
    }
    const data = versioned({
      ...flowRecord(flow),
      steps: steps.map(stepRecord),
      ...changesRecord({ comparisons: [...changes] }),
    });
    printData(
      data,
      steps.map(({ job }) => job?.id ?? ""),
      { args, world },
    );
  }),
});

export const flowWait = command({
  name: "wait",
  summary: "Wait for a flow to finish; exit 0 if it completed",
  operation: "Flows.GetFlow",
  examples: ["nl flow wait nightly", "nl flow wait --timeout 1h 01j9xk5a"],
  args: {
    timeout: TIMEOUT_ARG,
    ...DATE_ARGS,
  },
  positionals: { name: "FLOW", min: 1, max: 1 },
  run: (args, world) => {
    const limit = waitLimit(args, world);
    const waiting = { args, world, limit };
    return withClient(waiting, async (client) =>
      waitForRun(client, await limit.within(findRun(client, waiting)), waiting),
    );
  },
});

export const flowCancel = command({
  name: "cancel",
  summary: "Cancel a flow's unfinished jobs; its finally steps still run",
  operation: "Jobs.CancelJob",
  examples: ["nl flow cancel nightly", "nl flow cancel report --date 2026-12-24"],
  args: DATE_ARGS,
  positionals: { name: "FLOW", min: 1, max: 1 },
  run: usingClient(async (client, context) => {
    await cancelRun(client, await findRun(client, context), {
      world: context.world,
      line: ({ jobId, state }, { name }) => `${jobId} ${name} ${state}\n`,
    });
  }),
});

const printing = (now: number): Printing<FlowInfo> => ({
  columns: [
    { title: "ID", value: ({ id }) => id },
    { title: "NAME", value: ({ name }) => name, shrinks: true },
    { title: "STATE", value: (flow) => flow.state + stateSuffix(flow) },
    { title: "JOBS", value: flowCounts, shrinks: true },
    { title: "SUBMITTED", value: ({ submittedAt }) => shortTime(submittedAt) },
    { title: "SCHEDULED", value: ({ scheduledAt, timezone }) => runDate(scheduledAt, timezone) },
    numeric("TOOK", (flow) => runDuration(flow, now)),
    { title: "BY", value: ({ principal }) => principal, isWide: true },
    {
      title: "DESCRIPTION",
      value: ({ description = "" }) => description,
      isWide: true,
      shrinks: true,
    },
  ],
  data: flowRecord,
  name: ({ id }) => id,
});
