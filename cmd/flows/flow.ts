import type { FlowInfo } from "../../engine/client/client.ts";
import { flowRecord, stepRecord } from "../../engine/records/flow-record.ts";
import { versioned } from "../../engine/records/versioned.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { newId } from "../jobs/rerun.ts";
import { LIVE_STATES } from "../jobs/select/job-states.ts";
import { chosenId, printId } from "../jobs/submit/run-job.ts";
import { formatOf, isForPeople, type Printing, printRows } from "../print/print.ts";
import { printData } from "../print/print-data.ts";
import { TYPE_ARGS, TYPE_REPEAT } from "../templates/type-flags.ts";
import { Uploads } from "../uploads/uploads.ts";
import { readFlowFile } from "./flow-file.ts";
import { flowLine, flowLines } from "./flow-lines.ts";
import { waitForFlow } from "./wait-for-flow.ts";

const WAIT = {
  wait: { type: "boolean", description: "Wait for all jobs to finish; exit 0 if all completed" },
} as const;

export const flowRun = command({
  name: "run",
  summary: "Submit a flow from a file or template and print its id",
  examples: [
    "nl flow run build.yaml",
    "nl flow run --wait etl.yaml -p region=us",
    "nl flow run --type etl -p region=us",
  ],
  args: {
    ...WAIT,
    type: { ...TYPE_ARGS.type, description: "Run this template instead of a file" },
    param: { ...TYPE_ARGS.param, description: "Set a parameter; may be repeated" },
    id: {
      type: "string",
      valueHint: "ID",
      description: "Flow id; reuse it to retry the same submission safely",
    },
  },
  repeat: TYPE_REPEAT,
  positionals: { name: "FILE", min: 0, max: 1 },
  run: async (invocation, world) => {
    const uploads = new Uploads({ invocation, world });
    const { name, jobs } = await readFlowFile({ invocation, world, uploads });
    return withClient({ invocation, world }, async (client) => {
      const flowId = chosenId(invocation);
      await uploads.send(client);
      orFail(await client.submitFlow({ flowId, name, jobs }));
      printId(flowId, formatOf(invocation), world);
      return invocation.isSet("wait") ? waitForFlow(client, flowId, world) : 0;
    });
  },
});

export const flowLs = command({
  name: "ls",
  summary: "List flows, newest first",
  examples: ["nl flow ls", "nl flow ls --name 'nightly*' -o json"],
  args: {
    name: { type: "string", valueHint: "NAME", description: "Filter by name; * matches any text" },
  },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const { flows } = orFail(await client.listFlows(invocation.text("name") ?? ""));
      printRows(flows, PRINTING, { invocation, world });
      return 0;
    }),
});

export const flowShow = command({
  name: "show",
  summary: "Show a flow's jobs and their states in dependency order",
  examples: ["nl flow show nightly", "nl flow show 01j9xk5a -o json"],
  positionals: { name: "FLOW", min: 1, max: 1 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const { flow, steps } = orFail(await client.getFlow(invocation.first()));
      if (flow === undefined) return 0;
      if (isForPeople(formatOf(invocation))) {
        const lines = [flowLine(flow), ...flowLines(steps, world.now())];
        world.out(`${lines.join("\n")}\n`);
        return 0;
      }
      const data = versioned({ ...flowRecord(flow), steps: steps.map(stepRecord) });
      printData(
        data,
        steps.map(({ job }) => job?.id ?? ""),
        { invocation, world },
      );
      return 0;
    }),
});

export const flowCancel = command({
  name: "cancel",
  summary: "Cancel a flow's unfinished jobs",
  examples: ["nl flow cancel nightly"],
  positionals: { name: "FLOW", min: 1, max: 1 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const { steps } = orFail(await client.getFlow(invocation.first()));
      // Cancel in reverse order, or cancelling one job could start its dependents.
      for (const { name, job } of steps.toReversed()) {
        if (job === undefined || !LIVE_STATES.includes(job.state)) continue;
        const cancelled = await client.cancelJob(job.id);
        if (cancelled.ok) world.out(`${job.id} ${name} ${cancelled.value.state}\n`);
        else if (cancelled.error.code !== "already_over") orFail(cancelled);
      }
      return 0;
    }),
});

export const flowRerun = command({
  name: "rerun",
  summary: "Rerun all or part of a flow",
  examples: ["nl flow rerun nightly", "nl flow rerun --failed --wait nightly"],
  args: {
    ...WAIT,
    failed: { type: "boolean", description: "Rerun only the jobs that did not complete" },
  },
  positionals: { name: "FLOW", min: 1, max: 1 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const newFlowId = newId();
      const onlyFailed = invocation.isSet("failed");
      orFail(await client.rerunFlow({ flow: invocation.first(), newFlowId, onlyFailed }));
      printId(newFlowId, formatOf(invocation), world);
      return invocation.isSet("wait") ? waitForFlow(client, newFlowId, world) : 0;
    }),
});

const PRINTING: Printing<FlowInfo> = {
  columns: [
    { title: "ID", value: ({ id }) => id },
    { title: "NAME", value: ({ name }) => name, shrinks: true },
    { title: "STATE", value: ({ state }) => state },
    {
      title: "JOBS",
      value: ({ counts }) =>
        Object.entries(counts)
          .map(([state, count]) => `${count} ${state}`)
          .join(", "),
    },
    {
      title: "SUBMITTED",
      value: (flow) => flowRecord(flow).submittedAt.slice(0, 16).replace("T", " "),
    },
    { title: "BY", value: ({ principal }) => principal, isWide: true },
  ],
  data: flowRecord,
  name: ({ id }) => id,
};
